using Lattice.Grains.Requests;
using Microsoft.Data.Sqlite;

namespace Lattice.Cli.Export;

/// <summary>
/// Collects the records of an export in key order. It is a temporary database of SQLite, which moves from memory to a file when it grows.
/// That file has no name, so other users cannot open it, and it ends with the process.
/// </summary>
internal sealed class ExportTable : IDisposable
{
    // A record without a value was deleted during the export.
    private const string Schema = """
        PRAGMA journal_mode = OFF;
        PRAGMA cache_size = -16384;
        BEGIN;
        CREATE TABLE records (key BLOB PRIMARY KEY, revision INTEGER, expires INTEGER, value BLOB);
        CREATE TABLE expiries (key BLOB PRIMARY KEY, revision INTEGER, expires INTEGER) WITHOUT ROWID;
        CREATE TABLE attachments (key BLOB PRIMARY KEY, revision INTEGER, lease INTEGER) WITHOUT ROWID;
        """;

    // An attachment with a higher revision has replaced the one that the record had.
    private const string SelectAll = """
        SELECT r.key, r.revision, iif(e.key IS NULL, r.expires, e.expires), r.value, coalesce(a.lease, 0)
        FROM records r
        LEFT JOIN expiries e ON e.key = r.key AND e.revision = r.revision
        LEFT JOIN attachments a ON a.key = r.key AND a.revision >= r.revision
        WHERE r.value IS NOT NULL ORDER BY r.key
        """;

    private const string UpsertAttachment = """
        INSERT INTO attachments VALUES (?1, ?2, ?3)
        ON CONFLICT DO UPDATE SET revision = excluded.revision, lease = excluded.lease WHERE excluded.revision > revision
        """;

    private readonly SqliteConnection _database = new("Data Source=");
    private readonly SqliteCommand _addScanned;
    private readonly SqliteCommand _addChanged;
    private readonly SqliteCommand _addExpiry;
    private readonly SqliteCommand _addAttachment;

    public ExportTable()
    {
        _database.Open();
        Execute(Schema);
        _addScanned = Prepare("INSERT OR IGNORE INTO records VALUES (?1, ?2, ?3, ?4)", parameters: 4);
        _addChanged = Prepare("INSERT OR REPLACE INTO records VALUES (?1, ?2, ?3, ?4)", parameters: 4);
        _addExpiry = Prepare("INSERT OR REPLACE INTO expiries VALUES (?1, ?2, ?3)", parameters: 3);
        _addAttachment = Prepare(UpsertAttachment, parameters: 3);
    }

    /// <summary>Adds a record, unless its key has a change. The further changes of that key follow anyway.</summary>
    public void AddScanned(ScannedRecord found) => Add(_addScanned, found.Key, found.Record);

    /// <summary>Replaces a record, or deletes it with null.</summary>
    public void AddChange(ReadOnlyMemory<byte> key, LatticeRecord? record) => Add(_addChanged, key, record);

    /// <summary>Replaces the expiry of the record with that revision, even if the scan adds that record later.</summary>
    public void AddExpiry(ReadOnlyMemory<byte> key, ulong revision, DateTimeOffset? expires) =>
        Run(_addExpiry, key.ToArray(), (long)revision, expires?.UtcTicks);

    public void AddAttachment(ReadOnlySpan<byte> key, ulong revision, ulong lease) =>
        Run(_addAttachment, key.ToArray(), (long)revision, (long)lease);

    public void ClearRecords() => Execute("DELETE FROM records; DELETE FROM expiries");

    public IEnumerable<ExportedRecord> Read()
    {
        using SqliteCommand select = Prepare(SelectAll, parameters: 0);
        using SqliteDataReader row = select.ExecuteReader();
        while (row.Read())
        {
            DateTimeOffset? expires = row.IsDBNull(2) ? null : new DateTimeOffset(row.GetInt64(2), TimeSpan.Zero);
            var record = new LatticeRecord((byte[])row[3], (ulong)row.GetInt64(1), expires);
            yield return new ExportedRecord(new ScannedRecord((byte[])row[0], record), (ulong)row.GetInt64(4));
        }
    }

    public void Dispose()
    {
        _addScanned.Dispose();
        _addChanged.Dispose();
        _addExpiry.Dispose();
        _addAttachment.Dispose();
        _database.Dispose();
    }

    private static void Add(SqliteCommand insert, ReadOnlyMemory<byte> key, LatticeRecord? record) =>
        Run(insert, key.ToArray(), (long?)record?.Revision, record?.ExpiresAt?.UtcTicks, record?.Value.ToArray());

    private static void Run(SqliteCommand command, params ReadOnlySpan<object?> values)
    {
        for (int i = 0; i < values.Length; i++)
        {
            command.Parameters[i].Value = values[i] ?? DBNull.Value;
        }

        command.ExecuteNonQuery();
    }

    private SqliteCommand Prepare(string sql, int parameters)
    {
        var command = new SqliteCommand(sql, _database);
        for (int number = 1; number <= parameters; number++)
        {
            command.Parameters.Add(new SqliteParameter { ParameterName = $"?{number}" });
        }

        return command;
    }

    private void Execute(string sql)
    {
        using SqliteCommand command = Prepare(sql, parameters: 0);
        command.ExecuteNonQuery();
    }
}
