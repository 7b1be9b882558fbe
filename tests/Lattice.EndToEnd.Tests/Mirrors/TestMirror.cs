using System.Diagnostics.CodeAnalysis;
using System.Text;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Npgsql;

namespace Lattice.EndToEnd.Tests.Mirrors;

/// <summary>A database, and the processes of <c>lattice mirror</c> that write to it.</summary>
/// <param name="server">Gets the database.</param>
/// <param name="cluster">The commands use its configuration.</param>
/// <param name="source">The arguments that say what is mirrored.</param>
internal sealed class TestMirror(PrivatePostgreSql server, TestCluster cluster, params string[] source) : IDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private readonly List<NodeProcess> _processes = [];

    public string Database { get; } = $"{server.NewDatabase()};Pooling=false";

    public string Log => string.Join('\n', _processes.Select(process => process.Output));

    public NodeProcess Start(params string[] options)
    {
        _processes.Add(new NodeProcess(cluster.Root, ["mirror", "run", .. source, "--to", Database, .. options]));
        return _processes[^1];
    }

    public ProcessResult Verify(params string[] options) => cluster.Run(["mirror", "verify", .. source, "--to", Database, .. options]);

    /// <summary>Returns a line for each row, with a bar between its columns.</summary>
    [SuppressMessage("Security", "CA2100", Justification = "The tests give the statements.")]
    public string Query(string sql)
    {
        using var connection = new NpgsqlConnection(Database);
        connection.Open();
        using var command = new NpgsqlCommand(sql, connection) { AllResultTypesAreUnknown = true };
        using NpgsqlDataReader reader = command.ExecuteReader();
        var rows = new List<string>();
        while (reader.Read())
        {
            rows.Add(string.Join('|', Enumerable.Range(0, reader.FieldCount).Select(reader.GetValue)));
        }

        return string.Join('\n', rows);
    }

    /// <summary>Returns null if the database is away, or has no such table yet.</summary>
    public string? TryQuery(string sql)
    {
        try
        {
            return Query(sql);
        }
        catch (NpgsqlException)
        {
            return null;
        }
    }

    /// <summary>Waits until the tables have all writes up to now, as a report would.</summary>
    public void WaitUntilComplete(string schema)
    {
        string now = Query("select now()");
        string isComplete = $"select complete_until >= '{now}' and not copying from {schema}.mirror_status";
        Eventually.Holds(() => TryQuery(isComplete), seen => seen == "t", Timeout, () => Log);
    }

    /// <summary>Compares the table of a prefix with the cluster, without the mirror's own verification.</summary>
    public async Task AssertHasRecordsAsync(ILatticeClient client, string prefix)
    {
        string schema = prefix.TrimEnd('/');
        WaitUntilComplete(schema);
        List<string> records = await client
            .ScanPrefixAsync(prefix)
            .Select(found => $"{found.KeyText[prefix.Length..]}|{found.Record.Revision}|{Encoding.UTF8.GetString(found.Record.Value.Span)}")
            .ToListAsync();
        Assert.Equal(string.Join('\n', records), Query($"select name, revision, value from {schema}.records order by key"));
    }

    public void Dispose() => _processes.ForEach(process => process.Dispose());
}
