using Npgsql;

namespace Shop;

/// <summary>Runs <c>report.sql</c> on the mirror, if the connection string "reports" is set.</summary>
internal static class Report
{
    public static async Task<IResult> RunAsync(IConfiguration configuration, IWebHostEnvironment host)
    {
        if (configuration.GetConnectionString("reports") is not { } database)
        {
            return Results.Ok(new { notice = "The report needs PostgreSQL. See README.md." });
        }

        try
        {
            await using var connection = new NpgsqlConnection(database);
            await connection.OpenAsync();
            await using NpgsqlCommand query = connection.CreateCommand();
#pragma warning disable CA2100 // The statement is a file of this program.
            query.CommandText = await File.ReadAllTextAsync(Path.Combine(host.ContentRootPath, "report.sql"));
#pragma warning restore CA2100
            await using NpgsqlDataReader rows = await query.ExecuteReaderAsync();
            List<string> lines = [];
            while (await rows.ReadAsync())
            {
                lines.Add($"{rows["item"]}: {rows["pieces"]} for {rows["customers"]} customers");
            }

            return Results.Ok(new { lines });
        }
        catch (NpgsqlException e)
        {
            bool isEmpty = e.SqlState == PostgresErrorCodes.UndefinedTable;
            return Results.Ok(new { notice = isEmpty ? "The mirror has no order yet." : "The mirror's database does not answer." });
        }
    }
}
