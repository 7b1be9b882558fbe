namespace Lattice.Cli.Mirror;

internal sealed class Column(string name, string type)
{
    public string Name => name;

    public string Type => type;

    public static Column Text(string name) => new(name, "text");

    public static Column Number(string name) => new(name, "bigint");

    public static Column Json(string name) => new(name, "jsonb");

    public static Column Bytes(string name) => new(name, "bytea");

    /// <summary>Returns the values of this column as a parameter.</summary>
    public Array ToArray(IEnumerable<object?> values) =>
        Type switch
        {
            "bigint" => values.Cast<long?>().ToArray(),
            "bytea" => values.Cast<byte[]?>().ToArray(),
            "timestamptz" => values.Cast<DateTime?>().ToArray(),
            _ => values.Cast<string?>().ToArray(),
        };
}

/// <summary>
/// The columns of one kind of table. Each row stands for one record of the cluster, or for one event in it, and has that record's key,
/// revision and expiry. So all tables are written and compared in the same way. Views combine the rows of several records.
/// </summary>
internal sealed class TableShape
{
    private static readonly Column Key = Column.Bytes("key");
    private static readonly Column Owner = Column.Bytes("owner");
    private static readonly Column Version = Column.Number("version");
    private static readonly Column[] Grain = [Column.Text("grain_type"), Column.Text("grain_key")];

    // The value, if jsonb cannot hold it.
    private static readonly Column Unparsed = Column.Bytes("bytes");

    private TableShape(string kind, Column[] own, bool hasVersions = false)
    {
        Kind = kind;
        Columns = [.. own, Unparsed, Column.Number("revision"), new("expires_at", "timestamptz"), Key];
        PrimaryKey = hasVersions ? [Key, Version] : [Key];
    }

    public static TableShape Records { get; } = new("records", [Column.Text("name"), Column.Json("value")]);

    public static TableShape States { get; } = new("states", [.. Grain, Column.Json("state")]);

    public static TableShape JournalHeads { get; } = new("journal heads", [Owner, Column.Number("generation"), Version]);

    public static TableShape JournalEvents { get; } =
        new(
            "journal events",
            [
                Owner,
                .. Grain,
                Column.Number("generation"),
                Version,
                Column.Number("first_version"),
                Column.Number("last_version"),
                Column.Text("event_type"),
                Column.Json("event"),
            ],
            hasVersions: true
        );

    public static TableShape TransactionHeaders { get; } =
        new("transaction headers", [Owner, Column.Number("committed"), Column.Json("commits")]);

    public static TableShape TransactionVersions { get; } =
        new("transaction versions", [Owner, .. Grain, Version, Column.Text("transaction_id"), Column.Json("state")]);

    public static TableShape[] All { get; } = [Records, States, JournalHeads, JournalEvents, TransactionHeaders, TransactionVersions];

    /// <summary>Its name in the table <c>_tables</c>.</summary>
    public string Kind { get; }

    public Column[] Columns { get; }

    public Column[] PrimaryKey { get; }

    public bool HasOwner => Columns.Contains(Owner);

    public object?[] WithOnlyPrimaryKey(object?[] row) =>
        [.. row.Select((value, place) => PrimaryKey.Contains(Columns[place]) ? value : null)];

    /// <summary>Returns the values of some columns of rows, as the parameters of <c>unnest</c>.</summary>
    public IEnumerable<Array> ToArrays(Column[] columns, IReadOnlyList<object?[]> rows) =>
        from column in columns
        let place = Array.IndexOf(Columns, column)
        select column.ToArray(rows.Select(row => row[place]));
}

/// <summary>Identifies a table, whatever its name in the database is.</summary>
/// <param name="Shape">Its columns.</param>
/// <param name="Name">Name of its states; empty if the shape has one table, and for the table of all further states.</param>
internal readonly record struct TableId(TableShape Shape, string Name = "");
