using Lattice.Client;
using Lattice.Grains.Requests;
using Npgsql;

namespace Lattice.Cli.Mirror;

/// <summary>The rows that statements have changed, and the key of one of them.</summary>
internal readonly record struct ChangedRows(long Count, byte[]? Key)
{
    public static ChangedRows operator +(ChangedRows first, ChangedRows second) => new(first.Count + second.Count, first.Key ?? second.Key);
}

/// <summary>The statements for one table. None of them writes a row that is right already.</summary>
internal sealed class MirrorTable(MirrorDatabase database, TableShape shape, string relation)
{
    public TableShape Shape => shape;

    public string Name { get; } = database.Quote(relation);

    public async Task CreateAsync()
    {
        string columns = string.Join(", ", shape.Columns.Select(column => $"{column.Name} {column.Type}"));
        await database.ExecuteAsync($"create table {Name} ({columns}, constraint {Index("key")} primary key ({List(shape.PrimaryKey)}))");
        await database.ExecuteAsync($"create index {Index("bytes")} on {Name} (revision) where bytes is not null");
        if (shape == TableShape.TransactionHeaders)
        {
            await database.ExecuteAsync($"create index {Index("commits")} on {Name} (revision) where commits is not null");
        }

        if (shape.HasOwner)
        {
            await database.ExecuteAsync(
                $"create index {Index("owner")} on {Name} (owner{(shape.PrimaryKey.Length > 1 ? ", version" : "")})"
            );
        }
    }

    /// <exception cref="InvalidDataException">An index, constraint or trigger of the user refuses a row.</exception>
    public async Task<ChangedRows> WriteAsync(IReadOnlyList<object?[]> rows)
    {
        try
        {
            return await UpsertAsync(rows);
        }
        catch (PostgresException e) when (e.SqlState[..2] is "22" or "23" or "54" or "P0")
        {
            throw new InvalidDataException(
                $"PostgreSQL refuses a row of {Name}: {e.MessageText} ({e.SqlState}). "
                    + "Drop or change the index, constraint or trigger that was added to this table.",
                e
            );
        }
    }

    /// <summary>Deletes the rows of some records, except those that the records have now.</summary>
    public Task<ChangedRows> DeleteOthersAsync(IEnumerable<byte[]> keys, IReadOnlyList<object?[]> rows) =>
        DeleteOthersAsync("key = any($1)", [keys.ToArray()], rows, counted: "true");

    /// <summary>Deletes the rows in a range, except the given ones and all rows of some records.</summary>
    /// <remarks>A scan omits an expired record before a watch reports it. So a row with an expiry does not count as a difference.</remarks>
    public Task<ChangedRows> DeleteOthersAsync(KeyRange range, IEnumerable<byte[]> keptKeys, IReadOnlyList<object?[]> rows) =>
        DeleteOthersAsync(
            "key >= $1 and ($2 = '' or key < $2) and key not in (select unnest($3))",
            [range.From.ToArray(), range.To.ToArray(), keptKeys.ToArray()],
            rows,
            counted: "expires_at is null"
        );

    /// <summary>Returns the keys of the records whose rows have the same revision and expiry.</summary>
    public Task<List<byte[]>> FindCurrentAsync(IReadOnlyList<ScannedRecord> records) =>
        database.ReadAsync(
            $"""
            select key from unnest($1, $2, $3::timestamptz[]) as given (key, revision, expires_at)
            where exists (
                select from {Name} stored
                where (stored.key, stored.revision) = (given.key, given.revision)
                and stored.expires_at is not distinct from given.expires_at)
            """,
            row => row.GetFieldValue<byte[]>(0),
            records.Select(found => found.Key.ToArray()).ToArray(),
            records.Select(found => (long)found.Record.Revision).ToArray(),
            records.Select(found => found.Record.ExpiresAt?.UtcDateTime).ToArray()
        );

    public Task SetExpiriesAsync(IReadOnlyList<KeyValuePair<ReadOnlyMemory<byte>, DateTimeOffset?>> expiries) =>
        database.ExecuteAsync(
            $"""
            update {Name} stored set expires_at = given.expires_at
            from unnest($1, $2::timestamptz[]) as given (key, expires_at) where stored.key = given.key
            """,
            expiries.Select(expiry => expiry.Key.ToArray()).ToArray(),
            expiries.Select(expiry => expiry.Value?.UtcDateTime).ToArray()
        );

    public Task<long> CountKeptAsBytesAsync() => database.ReadOneAsync<long>($"select count(*) from {Name} where bytes is not null");

    private static string List(Column[] columns, string table = "") => string.Join(", ", columns.Select(column => table + column.Name));

    private static string Unnest(Column[] columns, int first) =>
        $"unnest({string.Join(", ", columns.Select((column, place) => $"${first + place}::{column.Type}[]"))})";

    /// <summary>No table has a colon in its name.</summary>
    private string Index(string purpose) => $"\"{relation}:{purpose}\"";

    private Task<ChangedRows> UpsertAsync(IReadOnlyList<object?[]> rows) =>
        ChangeAsync(
            $"""
            insert into {Name} ({List(shape.Columns)})
            select * from {Unnest(shape.Columns, first: 1)} as given ({List(shape.Columns)})
            where not exists (
                select from {Name} stored
                where ({List(shape.PrimaryKey, "stored.")}) = ({List(shape.PrimaryKey, "given.")})
                and ({List(shape.Columns, "stored.")}) is not distinct from ({List(shape.Columns, "given.")}))
            on conflict ({List(shape.PrimaryKey)}) do update set ({List(shape.Columns)}) = ({List(shape.Columns, "excluded.")})
            returning key
            """,
            shape.ToArrays(shape.Columns, rows)
        );

    private Task<ChangedRows> DeleteOthersAsync(string scope, object[] ofScope, IReadOnlyList<object?[]> rows, string counted) =>
        ChangeAsync(
            $"""
            delete from {Name}
            where {scope} and ({List(shape.PrimaryKey)}) not in (select * from {Unnest(shape.PrimaryKey, first: ofScope.Length + 1)})
            returning case when {counted} then key end as key
            """,
            [.. ofScope, .. shape.ToArrays(shape.PrimaryKey, rows)]
        );

    private async Task<ChangedRows> ChangeAsync(string statement, IEnumerable<object> parameters)
    {
        List<ChangedRows> changed = await database.ReadAsync(
            $"""
            with changed as ({statement})
            select count(key), (select key from changed where key is not null limit 1) from changed
            """,
            row => new ChangedRows(row.GetInt64(0), row.IsDBNull(1) ? null : row.GetFieldValue<byte[]>(1)),
            parameters
        );
        return changed[0];
    }
}
