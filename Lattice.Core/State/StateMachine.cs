using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.Storage;
using Lattice.Core.Telemetry;
using Lattice.Core.Wire;
using Lattice.Protocol;

namespace Lattice.Core.State;

/// <summary>
/// The replicated state machine of one group on one node: records, sessions, configuration and metadata. The same entries produce
/// the same rows on every replica. Used by the group's loop only.
/// </summary>
internal sealed class StateMachine
{
    private readonly IStateEngine _engine;
    private readonly StateLimits _limits;
    private readonly RecordCache _cache;
    private readonly HeadTable? _headTable;
    private readonly SlotOwnership _slots;
    private readonly QueryExecutor _queries;
    private readonly WireWriter _metaRow = new(64);
    private GroupMeta _meta;
    private uint _lastEpoch;
    private bool _isNew;
    private long _removedBytes;
    private long _removedRecords;
    private StateParts _parts;
    private ExecutedEntries? _pending;
    private Exception? _broken;

    /// <summary>Loads the group's state from the engine and deletes the rows of an interrupted snapshot installation.</summary>
    /// <param name="limits">Must be the same on all replicas.</param>
    /// <param name="ownsInitially">
    /// Whether the group owns a slot until it has a <see cref="SlotTable"/>; null if it owns all. Must be the same on all replicas.
    /// </param>
    /// <exception cref="StateFormatException">
    /// Another version of Lattice wrote the state in a format that this one does not know.
    /// </exception>
    /// <exception cref="StateDivergenceException">The state is damaged.</exception>
    public StateMachine(IStateEngine engine, uint group, StateLimits limits, RecordCache cache, Func<int, bool>? ownsInitially = null)
        : this(engine, group, limits, cache, headTable: null, ownsInitially) { }

    internal StateMachine(
        IStateEngine engine,
        uint group,
        StateLimits limits,
        RecordCache cache,
        HeadTable? headTable,
        Func<int, bool>? ownsInitially
    )
    {
        _headTable = headTable;
        _engine = engine;
        Group = group;
        _limits = limits;
        _cache = cache;
        _slots = new SlotOwnership(ownsInitially);
        _queries = new QueryExecutor(limits, _slots);
        Usage = new PrefixUsage(_slots);
        byte[]? root = engine.Get(StateKeys.Root(group));
        _isNew = root is null;
        _lastEpoch = root is null ? 1 : GroupMeta.DecodeRoot(group, root);
        Configuration = Configuration.Empty;
        EpochCleanup.DropAllBut(engine, group, _isNew ? null : _lastEpoch);
        _parts = Load(_lastEpoch, cache, headTable?.Open(group));
    }

    public uint Group { get; }

    public LogPosition Applied => _meta.Applied;

    /// <summary>Revision of the last command that wrote.</summary>
    public ulong Revision => _meta.Revision;

    /// <summary>Latest timestamp of a leader, in milliseconds since 1970.</summary>
    public ulong ClockMs => _meta.ClockMs;

    /// <summary>Digest of the state: equal on all replicas that have applied the same entries (<c>docs/verification.md</c>).</summary>
    public UInt128 Digest => _meta.Digest;

    /// <summary>
    /// Whether executed entries are not committed here: they were executed speculatively, the disk is full, or a divergence is
    /// unresolved.
    /// </summary>
    internal bool HasExecutedAhead => _pending is not null;

    /// <summary>The members as of the last entry applied.</summary>
    public Configuration Configuration { get; private set; }

    /// <summary>
    /// No record expires before this; null if none expires at all. It is too early if the record that expires first was
    /// overwritten: advancing the clock to it then removes nothing and corrects it.
    /// </summary>
    public ulong? NextExpiryMs => _parts.Expiries.NextMs;

    /// <inheritdoc cref="ExpiryIndex.CommittedFloorMs"/>
    internal ulong ExpiryFloorMs => _parts.Expiries.CommittedFloorMs;

    public int SessionCount => _parts.Sessions.Count;

    /// <summary>Index of the entry with the last batch of the session that has been idle longest; null if there are no sessions.</summary>
    internal ulong? OldestActivity => _parts.Sessions.OldestActivity;

    internal StateKeys Keys => _parts.Store.Keys;

    internal RecordStore Records => _parts.Store;

    /// <summary>Hits and misses of the record cache.</summary>
    internal CacheReads CacheReads { get; } = new();

    internal DigestTable Digests => _parts.Digests;

    internal StateLimits Limits => _limits;

    /// <summary>The slots that the group owns, as of the last entry applied.</summary>
    internal SlotOwnership Slots => _slots;

    /// <summary>Locked keys, leases and changes, as of the last entry applied.</summary>
    internal SystemRecordIndex SystemRecords => _parts.SystemRecords;

    /// <summary>Size of the records that were deleted or have expired since the start. Any thread.</summary>
    internal long RemovedBytes => Volatile.Read(ref _removedBytes);

    /// <summary>Number of these records. Any thread.</summary>
    internal long RemovedRecords => Volatile.Read(ref _removedRecords);

    internal PrefixUsage Usage { get; }

    /// <inheritdoc cref="QueryExecutor.LockedPage"/>
    internal LockedPage? LockedPage => _queries.LockedPage;

    /// <summary>Records the changes of moving slots; null if this replica moves none.</summary>
    internal MoveJournal? Journal { get; set; }

    /// <summary>Executes the entries and writes their changes to the engine, in one batch unless they need much memory.</summary>
    /// <param name="entries">The entries after <see cref="Applied"/>, without gaps.</param>
    /// <param name="applyConfiguration">Called for configuration entries; by default, they are decoded.</param>
    /// <returns>For each entry, the results of its write batches.</returns>
    /// <exception cref="Disk.DiskFullException">
    /// The changes that are not committed yet are neither written nor visible; apply these entries again.
    /// </exception>
    /// <exception cref="StateFormatException">A newer version wrote an entry: the replica must stop.</exception>
    public IReadOnlyList<AppliedEntry> Apply(IReadOnlyList<Entry> entries, Func<Entry, Configuration>? applyConfiguration = null)
    {
        var applied = new List<AppliedEntry>(entries.Count);
        while (applied.Count < entries.Count)
        {
            ExecutedEntries executed = Execute(applied.Count == 0 ? entries : [.. entries.Skip(applied.Count)], applyConfiguration);
            Commit(executed);
            applied.AddRange(executed.Entries);
        }

        return applied;
    }

    /// <summary>
    /// Executes the entries in memory. Stops early if they need much memory, since a few bytes of commands can read or remove
    /// megabytes. Nothing is written or visible before <see cref="Commit"/>, which must follow.
    /// </summary>
    internal ExecutedEntries Execute(IReadOnlyList<Entry> entries, Func<Entry, Configuration>? applyConfiguration = null)
    {
        ThrowIfBroken();
        if (_pending is not null)
        {
            // These entries could not be committed: the volume was full, or the replicas differ. They must not be executed twice.
            return _pending.Position.Index == entries[^1].Index && _pending.Entries.Count == entries.Count
                ? _pending
                : throw new InvalidOperationException(
                    $"Group {Group}: entries up to {_pending.Position.Index} are executed but not committed; apply "
                        + "the same entries again before others."
                );
        }

        try
        {
            _pending = _parts.Execute(_meta, entries, applyConfiguration);
            return _pending;
        }
        catch (Exception e)
        {
            // Memory holds the entries executed before the failure, perhaps half of one: nothing may build on them.
            _broken = e;
            throw;
        }
    }

    /// <summary>Writes the changes of <see cref="Execute"/> atomically and makes them visible.</summary>
    internal void Commit(ExecutedEntries executed)
    {
        ThrowIfBroken();
        if (!ReferenceEquals(executed, _pending))
        {
            throw new InvalidOperationException($"Group {Group}: only the entries executed last can be committed.");
        }

        var next = new GroupMeta(executed.Position, executed.Revision, executed.ClockMs, executed.Entries[^1].Digest);
        using (StateBatch batch = _engine.CreateBatch())
        {
            _parts.Records.WriteTo(batch);
            _parts.Sessions.WriteTo(batch);
            WriteMeta(batch, next, executed.Configuration);
            _engine.Write(batch);
        }

        Journal?.Add(executed.Effects);
        Usage.Add(executed.Effects);
        SystemRecords.Add(executed.Effects, executed.ClockMs);
        CountRemoved(executed.Effects);
        _parts.Records.Committed();
        _parts.Expiries.Committed();
        _parts.Sessions.Committed();
        _parts.Digests.Committed();
        _meta = next;
        Configuration = executed.Configuration ?? Configuration;
        if (_parts.Executor.Slots.Table is { } table && !ReferenceEquals(table, _slots.Table) && !table.Owned.Equals(_slots.Owned))
        {
            Usage.Restart();
        }

        _slots.Table = _parts.Executor.Slots.Table;
        _isNew = false;
        _pending = null;
    }

    /// <summary>Discards entries that were executed but not committed, because other entries replaced them in the log.</summary>
    internal void DiscardExecuted()
    {
        ThrowIfBroken();
        _pending = null;
        _parts = Load(Keys.Epoch, _cache, Records.Heads, SystemRecords, ExpiryFloorMs);
    }

    /// <summary>
    /// Executes uncommitted entries again, from the stored state and without the caches, and leaves no trace. This tells a
    /// transient fault from a reproducible one.
    /// </summary>
    internal ExecutedEntries ExecuteAgain(IReadOnlyList<Entry> entries) =>
        Load(Keys.Epoch, new RecordCache(0), heads: null, SystemRecords).Execute(_meta, entries, applyConfiguration: null);

    /// <summary>Answers a query batch from the applied state.</summary>
    /// <returns>A query result (<c>docs/internals/wire-format.md</c>); a refusal if the batch is malformed.</returns>
    public ReadOnlyMemory<byte> Query(ReadOnlyMemory<byte> queryBatch) =>
        _queries.Execute(queryBatch, _parts.Store, SystemRecords.Locked, _meta, slice: null, out _);

    /// <summary>
    /// Like <see cref="Query(ReadOnlyMemory{byte})"/>, but stops when the time slice is used up. Returns null if the query has to
    /// be resumed.
    /// </summary>
    internal byte[]? Query(ReadOnlyMemory<byte> queryBatch, TimeSlice slice, out SuspendedQuery? suspended) =>
        _queries.Execute(queryBatch, _parts.Store, SystemRecords.Locked, _meta, slice, out suspended);

    /// <summary>Continues a suspended query; returns null if it has to be resumed again.</summary>
    internal byte[]? Resume(SuspendedQuery query, TimeSlice slice) => _queries.Resume(query, slice);

    /// <summary>Returns the value of a record; null if there is none.</summary>
    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        StateRecord record = _parts.Store.Read(key).VisibleAt(ClockMs);
        return record.Exists ? record.ValueSpan.ToArray() : null;
    }

    /// <summary>Returns the value of a record with a text key; null if there is none.</summary>
    public byte[]? Get(string key) => Get(System.Text.Encoding.UTF8.GetBytes(key));

    /// <summary>Initializes a group without state: sets its members and the position after which its log begins.</summary>
    public void Bootstrap(Configuration configuration, LogPosition at)
    {
        ThrowIfBroken();
        if (!_isNew)
        {
            throw new InvalidOperationException($"Group {Group} is already bootstrapped; its state is at entry {Applied.Index}.");
        }

        _parts.Digests.SetConfiguration(configuration);
        var first = new GroupMeta(at, 0, 0, _parts.Digests.Total(at, 0, 0));
        using StateBatch batch = _engine.CreateBatch();
        WriteMeta(batch, first, configuration);
        _engine.Write(batch);
        _parts.Digests.Committed();
        _meta = first;
        Configuration = configuration;
        _isNew = false;
    }

    /// <summary>Opens a view of the current state for streaming. Does not block the entries applied after it.</summary>
    public GroupSnapshot OpenSnapshot() => new(_engine.Snapshot(), new SnapshotHeader(Group, _meta, Configuration), Keys.Epoch);

    /// <summary>
    /// Begins to install a snapshot, one at a time. The current state remains in use until
    /// <see cref="SnapshotInstaller.Complete"/>.
    /// </summary>
    /// <param name="metadata">Position and members of the snapshot. The position must be ahead of <see cref="Applied"/>.</param>
    public SnapshotInstaller BeginInstall(SnapshotMetadata metadata)
    {
        if (metadata.Position.Index <= Applied.Index)
        {
            throw new InvalidOperationException(
                $"Group {Group}: a snapshot at entry {metadata.Position.Index} cannot replace the state at entry {Applied.Index}."
            );
        }

        var records = new RecordStore(_engine, new StateKeys(Group, ++_lastEpoch), _cache, CacheReads);
        return new SnapshotInstaller(metadata, records, Keys.Epoch + 1, ActivateSnapshot);
    }

    /// <summary>Replaces the state with an installed snapshot.</summary>
    private void ActivateSnapshot(SnapshotInstaller installed)
    {
        SnapshotHeader header = installed.Header;
        if (header.Meta.Applied.Index <= Applied.Index)
        {
            throw new InvalidOperationException(
                $"Group {Group}: a snapshot at entry {header.Meta.Applied.Index} cannot replace the state, which "
                    + $"has reached entry {Applied.Index} meanwhile."
            );
        }

        using (StateBatch batch = _engine.CreateBatch())
        {
            header.Meta.EncodeTo(_metaRow);
            batch.Put(StateKeys.Root(Group), GroupMeta.EncodeRoot(installed.Keys.Epoch));
            batch.Put(installed.Keys.Fill(RowKind.Meta, default), _metaRow.Written);
            batch.Put(installed.Keys.Fill(RowKind.Configuration, default), ConfigurationCodec.Encode(header.Configuration));
            installed.Digests.WriteTo(batch, installed.Keys);
            if (!_isNew)
            {
                batch.DeleteRange(StateKeys.EpochStart(Group, Keys.Epoch), StateKeys.EpochStart(Group, Keys.Epoch + 1));
            }

            _engine.Write(batch);
        }

        // Entries executed on the old state, and any failure among them, are obsolete.
        _isNew = false;
        _pending = null;
        _broken = null;
        Journal = null;
        Usage.Restart();
        _parts = Load(installed.Keys.Epoch, _cache, _headTable?.Open(Group), installed.SystemRecords);
    }

    private void WriteMeta(StateBatch batch, GroupMeta written, Configuration? configuration)
    {
        if (_isNew)
        {
            batch.Put(StateKeys.Root(Group), GroupMeta.EncodeRoot(Keys.Epoch));
        }

        written.EncodeTo(_metaRow);
        _parts.Digests.WriteTo(batch, Keys);
        batch.Put(Keys.Fill(RowKind.Meta, default), _metaRow.Written);
        if (configuration is not null || _isNew)
        {
            batch.Put(Keys.Fill(RowKind.Configuration, default), ConfigurationCodec.Encode(configuration ?? Configuration));
        }
    }

    private void CountRemoved(IReadOnlyList<Effect> effects)
    {
        (long records, long bytes) = (_removedRecords, _removedBytes);
        for (int i = 0; i < effects.Count; i++)
        {
            if (!effects[i].After.Exists)
            {
                records++;
                bytes += effects[i].Key.Length + effects[i].Before.ValueLength;
            }
        }

        Volatile.Write(ref _removedRecords, records);
        Volatile.Write(ref _removedBytes, bytes);
    }

    private StateParts Load(uint epoch, RecordCache cached, GroupHeads? heads, SystemRecordIndex? index = null, ulong expiryFloorMs = 0)
    {
        var keys = new StateKeys(Group, epoch);
        var store = new RecordStore(_engine, keys, cached, CacheReads) { Heads = heads };
        var digests = new DigestTable(Group);
        var records = new UncommittedRecords(store, digests);
        var expiries = new ExpiryIndex(store);
        var sessions = new SessionTable(_limits, store, digests);
        if (!_isNew)
        {
            byte[] row = _engine.Get(keys.Fill(RowKind.Meta, default)) ?? throw GroupMeta.Damaged(Group);
            _meta = GroupMeta.Decode(Group, row);
            Configuration = ReadConfiguration(keys);
            digests.Load(_engine, keys);
            expiries.Load(expiryFloorMs, _meta.ClockMs);
            sessions.Load();
            digests.CheckStored(store, DivergencePhase.Boot);
            _slots.Table = SlotReader.ReadTable(store);
        }
        else
        {
            digests.SetConfiguration(Configuration);
            _meta = new GroupMeta(default, 0, 0, digests.Total(default, 0, 0));
        }

        index ??= SystemRecordIndex.Load(store);
        records.IntentCount = index.Locked.Count;
        var commands = new CommandExecutor(_limits, _slots.Copy(), records, expiries);
        var batches = new BatchExecutor(_limits, commands, sessions);
        return new StateParts(Group, store, index, digests, records, expiries, sessions, commands, batches);
    }

    private Configuration ReadConfiguration(StateKeys keys)
    {
        try
        {
            return ConfigurationCodec.Decode(_engine.Get(keys.Fill(RowKind.Configuration, default)) ?? throw GroupMeta.Damaged(Group));
        }
        catch (ConfigurationFormatException)
        {
            throw GroupMeta.Damaged(Group);
        }
    }

    private void ThrowIfBroken()
    {
        if (_broken is not null)
        {
            throw new InvalidOperationException(
                $"Group {Group}: executing an earlier entry failed, so nothing more can be applied: {_broken.Message}",
                _broken
            );
        }
    }
}
