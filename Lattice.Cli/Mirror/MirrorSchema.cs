namespace Lattice.Cli.Mirror;

/// <summary>
/// Creates the tables and views of a mirror. The table <c>_tables</c> has the name of each, because that of a state may be taken, or be
/// no name of SQL. The names of tables that reports do not need begin with an underscore.
/// </summary>
internal sealed class MirrorSchema(MirrorDatabase database)
{
    // An application may compute the names of its states. Further ones share a table.
    private const int MaxTables = 500;

    private const string EventsView = "events";

    private readonly Dictionary<TableId, string> _relations = [];
    private readonly Dictionary<TableId, MirrorTable> _tables = [];

    public IEnumerable<MirrorTable> Tables => _tables.Values;

    private string Catalog => database.Quote("_tables");

    /// <summary>Reads the names of the tables, and creates what is missing. Returns false if a table was missing.</summary>
    public async Task<bool> OpenAsync(IMirrorSource source)
    {
        await database.ExecuteAsync(
            $"create table if not exists {Catalog} (kind text, name bytea, relation text not null, primary key (kind, name))"
        );
        List<(TableId Id, string Relation)> listed = await database.ReadAsync($"select kind, name, relation from {Catalog}", row =>
            (IdOf(row.GetString(0), row.GetFieldValue<byte[]>(1)), row.GetString(2))
        );
        listed.ForEach(table => _relations[table.Id] = table.Relation.Replace("\"", "\"\"", StringComparison.Ordinal));
        bool isComplete = true;

        // The views need the source's own tables, so these come first.
        foreach (TableId id in source.Tables.Union(_relations.Keys).ToList())
        {
            isComplete &= _relations.TryGetValue(id, out string? relation) && await database.HasAsync(relation);
            await CreateAsync(id);
        }

        return isComplete;
    }

    /// <summary>No write notices that a view was dropped.</summary>
    public async Task CreateMissingViewsAsync()
    {
        foreach (TableId id in _tables.Keys.ToList())
        {
            await CreateAsync(id);
        }
    }

    /// <summary>Returns null if no record of this table was written yet.</summary>
    public MirrorTable? Find(TableId id) => _tables.GetValueOrDefault(Resolve(id));

    public async ValueTask<MirrorTable> FindOrCreateAsync(TableId id) => Find(id) ?? await CreateAsync(Resolve(id));

    private static TableId IdOf(string kind, byte[] name) =>
        new(TableShape.All.Single(shape => shape.Kind == kind), System.Text.Encoding.UTF8.GetString(name));

    private TableId Resolve(TableId id) => _relations.Count < MaxTables || _relations.ContainsKey(id) ? id : id with { Name = "" };

    private async Task<MirrorTable> CreateAsync(TableId id)
    {
        if (!_relations.TryGetValue(id, out string? relation))
        {
            _relations[id] = relation = await ChooseNameAsync(id);
            byte[] name = System.Text.Encoding.UTF8.GetBytes(id.Name);
            await database.ExecuteAsync($"insert into {Catalog} values ($1, $2, $3)", id.Shape.Kind, name, relation);
        }

        var table = new MirrorTable(database, id.Shape, relation);
        _tables[id] = table;
        if (!await database.HasAsync(relation))
        {
            await table.CreateAsync();
        }

        if (ViewOf(id.Shape, relation) is { } view && !await database.HasAsync(view))
        {
            string query = id.Shape == TableShape.JournalEvents ? QueryOfEvents(table) : QueryOfCommitted(table);
            await database.ExecuteAsync($"create view {database.Quote(view)} as {query}");
        }

        return table;
    }

    private static string? ViewOf(TableShape shape, string relation) =>
        shape == TableShape.JournalEvents || shape == TableShape.TransactionVersions ? relation[1..] : null;

    private async Task<string> ChooseNameAsync(TableId id)
    {
        string wanted =
            id.Shape == TableShape.States ? MirrorTarget.PlainName(id.Name, "other_states")
            : id.Shape == TableShape.TransactionVersions ? $"_{MirrorTarget.PlainName(id.Name, "other_transactional_states")}"
            : id.Shape == TableShape.JournalEvents ? $"_{EventsView}"
            : id.Shape == TableShape.Records ? id.Shape.Kind
            : $"_{MirrorTarget.PlainName(id.Shape.Kind, "")}";
        string name = wanted;
        for (int number = 2; await database.HasAsync(name) || await database.HasAsync(ViewOf(id.Shape, name) ?? name); number++)
        {
            name = $"{wanted}_{number}";
        }

        return name;
    }

    /// <summary>
    /// A restore takes a journal's head back, and may leave later appends between those that follow it. Where two appends have the same
    /// version, the valid one is found by going back from the head, as the provider does.
    /// </summary>
    private string QueryOfEvents(MirrorTable events) =>
        $"""
            select e.grain_type, e.grain_key, e.version, e.event_type, e.event, e.bytes, e.revision
            from {events.Name} e join {_tables[new(TableShape.JournalHeads)].Name} head using (owner, generation)
            where e.last_version <= head.version and (
                not exists (
                    select from {events.Name} other
                    where (other.owner, other.version, other.generation) = (e.owner, e.version, e.generation) and other.key <> e.key)
                or e.last_version in (
                    with recursive chain(version) as (
                        select head.version
                        union
                        select a.first_version - 1 from chain join {events.Name} a
                        on (a.owner, a.version, a.last_version, a.generation) = (e.owner, chain.version, chain.version, e.generation))
                    select version from chain))
            """;

    /// <summary>
    /// Orleans commits a transaction in the header of one of its states, and confirms it to the others later. So a prepared version counts
    /// as soon as any header has its transaction. Otherwise a report would see half of it.
    /// </summary>
    private string QueryOfCommitted(MirrorTable versions)
    {
        string headers = _tables[new(TableShape.TransactionHeaders)].Name;
        return $"""
            select v.grain_type, v.grain_key, v.state, v.bytes, v.revision
            from {versions.Name} v join {headers} header using (owner)
            where v.version = greatest(header.committed, (
                select max(prepared.version) from {versions.Name} prepared
                where prepared.owner = v.owner and prepared.version > header.committed and prepared.transaction_id in (
                    select jsonb_array_elements_text(commits) from {headers} where commits is not null)))
            """;
    }
}
