using System.Text;
using Lattice.Archive.Format;
using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Sharding;
using Lattice.Core.Snapshots;
using Lattice.Core.State;
using Lattice.Core.Storage;

namespace Lattice.Archive.Replay;

/// <summary>Executes the entries of all groups on a snapshot of the cluster, in an order that the cluster could have had.</summary>
internal sealed class ClusterReplay
{
    private static readonly byte[] CatalogKey = Encoding.UTF8.GetBytes(SystemCatalog.Key);

    // More than the clocks of two leaders differ.
    private static readonly TimeSpan LastSteps = TimeSpan.FromSeconds(10);

    private readonly SortedDictionary<uint, ReplayedGroup> _groups = [];

    // An invented step can make entries wait for each other, and then a valid one may have to go first. That is safe here, since its cause
    // is before the moment too. A replay to an earlier moment could end between both, so these are not Invented.
    private readonly HashSet<(uint Group, ulong Index)> _aheadOfCause = [];
    private readonly RecordCache _cache = new(0);
    private readonly IStateEngine _engine;
    private readonly CausalOrder _order;
    private SystemCatalog _catalog = SystemCatalog.Empty;
    private ulong _latestMs;

    /// <summary>Installs the snapshot in an empty engine.</summary>
    /// <exception cref="SnapshotCorruptException">The rows of a group do not have its digest.</exception>
    public ClusterReplay(IStateEngine engine, SnapshotFileReader snapshot, ReplayCheckpoint checkpoint)
    {
        (LayoutChangedMs, Entries) = (checkpoint.LayoutChangedMs, checkpoint.Entries);
        (_engine, _order) = (engine, new CausalOrder(_groups));
        foreach (SnapshotSection section in snapshot.Sections.OrderBy(section => section.Group))
        {
            StateMachine state = CreateState(section.Group);
            using SnapshotInstaller installer = state.BeginInstall(snapshot.ReadMetadata(section));
            foreach (ReadOnlyMemory<byte> block in snapshot.Blocks(section))
            {
                installer.Add(block);
            }

            installer.Complete();
            _catalog = section.Group == SystemCatalog.Group ? SystemCatalog.Decode(state.Get(CatalogKey)) : _catalog;
        }
    }

    /// <summary>Gets each change of a record, with the time of its entry.</summary>
    public Action<ulong, Effect>? Changed { get; set; }

    /// <summary>Entries that wait for no cause, because they have none in any log.</summary>
    public HashSet<(uint Group, ulong Index)> Invented { get; init; } = [];

    /// <summary>Time of the latest entry that has changed the catalog or the owner of slots; 0: none.</summary>
    public ulong LayoutChangedMs { get; private set; }

    /// <summary>Time of the earliest entry that waits; null if none does.</summary>
    public ulong? WaitingMs => _groups.Values.Select(group => group.Next?.TimeMs).Where(timeMs => timeMs > 0).Min();

    /// <summary>Whether all added entries are committed, and all groups proven.</summary>
    public bool IsSettled => _groups.Values.All(group => group is { Next: null, IsProven: true });

    public long Entries { get; private set; }

    public IEnumerable<ReplayedGroup> Groups => _groups.Values.Where(group => group.State is not null);

    public void Add(Segment segment)
    {
        foreach (ArchivedEntry entry in segment.Entries)
        {
            GroupOf(entry.Group).Add(entry, segment.Number);
            _latestMs = Math.Max(_latestMs, entry.TimeMs);
        }
    }

    /// <summary>Commits all entries up to a time that need not wait.</summary>
    /// <exception cref="ArchiveException">An entry is missing, or a digest differs.</exception>
    public void Advance(ulong untilMs)
    {
        for (long before = -1; before < Entries; )
        {
            before = Entries;
            foreach (ReplayedGroup group in Groups.ToList())
            {
                while (MayCommit(group, untilMs))
                {
                    Commit(group);
                }
            }
        }
    }

    /// <summary>
    /// Lets an overdue entry go without its cause, and returns its group and time. A client has then broken
    /// the protocol of its own transaction, and must not end the archive for all others.
    /// </summary>
    public (uint Group, ulong TimeMs)? FindInvented(ulong untilMs, ulong overdueMs)
    {
        // An entry that waits for its time may be the cause, however late that is: the clock of its leader may have been ahead.
        if (_latestMs >= Moment.Before(untilMs, LastSteps))
        {
            return null;
        }

        if (WaitingMs is not { } waitingMs || waitingMs >= overdueMs)
        {
            return null;
        }

        // A valid entry may wait for one behind the invented one. The segments tell better than the leaders' clocks which was first.
        ReplayedGroup? suspect = Groups
            .Where(group => group.Next is not null)
            .MinBy(group => (_order.MayGetCause(group), group.NextSegment, group.Next!.Value.TimeMs));
        if (suspect?.Next is not { } next || next.TimeMs >= overdueMs)
        {
            return null;
        }

        HashSet<(uint, ulong)> passed = _order.MayGetCause(suspect) ? _aheadOfCause : Invented;
        return passed.Add((suspect.Id, next.Position.Index)) ? (suspect.Id, next.TimeMs) : null;
    }

    private static byte[] LayoutKeyOf(uint group) => group == SystemCatalog.Group ? CatalogKey : [];

    private static bool ChangesLayout(ReplayedGroup group) =>
        group
            .Execute()
            .Effects.Any(effect => group.Id == SystemCatalog.Group ? effect.Key.Span.SequenceEqual(CatalogKey) : ChangesOwner(effect));

    private bool MayCommit(ReplayedGroup group, ulong untilMs)
    {
        if (group.Next is not { } next || next.TimeMs > untilMs)
        {
            return false;
        }

        if (group.Id != SystemCatalog.Group && !_order.Allows(group) && !NeedsNoCause((group.Id, next.Position.Index)))
        {
            return false;
        }

        // Earlier steps do not wait: the entries that they need are all before the moment, and a rare order could block them for ever.
        return next.TimeMs < Moment.Before(untilMs, LastSteps) || !BreaksLayout(group);
    }

    private bool NeedsNoCause((uint Group, ulong Index) entry) => Invented.Contains(entry) || _aheadOfCause.Contains(entry);

    /// <summary>
    /// Whether the next entry would put a group ahead of the catalog, or the catalog ahead of a group, in a move of slots.
    /// </summary>
    private bool BreaksLayout(ReplayedGroup group)
    {
        if (!ChangesLayout(group))
        {
            return false;
        }

        Dictionary<uint, byte[]> before = Groups.ToDictionary(
            each => each.Id,
            each => each.State!.Records.Read(LayoutKeyOf(each.Id)).Value.ToArray()
        );
        Effect change = group.Execute().Effects.Last(effect => effect.Key.Span.SequenceEqual(LayoutKeyOf(group.Id)));
        var after = new Dictionary<uint, byte[]>(before) { [group.Id] = change.After.Value.ToArray() };
        return new SlotCoverage(before).IsConsistent && !new SlotCoverage(after).IsConsistent;
    }

    private void Commit(ReplayedGroup group)
    {
        ulong timeMs = group.Next!.Value.TimeMs;
        IReadOnlyList<Effect> effects = group.Execute().Effects;
        bool isSystem = group.Id == SystemCatalog.Group;
        bool changesLayout = ChangesLayout(group);
        if (Changed is not null && !isSystem)
        {
            CausalOrder.OwnEffects(group.State!, effects).ToList().ForEach(effect => Changed(timeMs, effect));
        }

        group.Commit();
        Entries++;
        LayoutChangedMs = changesLayout ? Math.Max(LayoutChangedMs, timeMs) : LayoutChangedMs;
        if (changesLayout && isSystem)
        {
            _catalog = SystemCatalog.Decode(group.State!.Get(CatalogKey));
            foreach (GroupRecord added in _catalog.Groups.Where(record => GroupOf(record.Id).State is null))
            {
                CreateState(added.Id).Bootstrap(_catalog.FirstMembersOf(added), GroupRecord.FirstEntry);
            }
        }
    }

    private static bool ChangesOwner(Effect effect) =>
        effect.Key.IsEmpty
        && (CausalOrder.TableOf(effect.Before), CausalOrder.TableOf(effect.After)) is var (before, after)
        && !(Equals(before?.Owned, after?.Owned) && Equals(before?.Held, after?.Held));

    private ReplayedGroup GroupOf(uint id) => _groups.GetValueOrDefault(id) ?? (_groups[id] = new ReplayedGroup(id));

    private StateMachine CreateState(uint group)
    {
        SystemCatalog first = _catalog;
        return GroupOf(group).State =
            group == SystemCatalog.Group
                ? new StateMachine(_engine, group, new StateLimits(), _cache)
                : new StateMachine(_engine, group, first.Limits, _cache, slot => first.FirstGroupOf(slot) == group);
    }
}
