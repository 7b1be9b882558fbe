using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Sharding;
using Lattice.Core.Snapshots;
using Lattice.Core.State;
using Lattice.Core.Storage;

namespace Lattice.Core.Replay;

/// <summary>Executes the entries of all groups on a snapshot of the cluster, in an order that the cluster could have had.</summary>
public sealed class ClusterReplay
{
    private static readonly byte[] CatalogKey = Encoding.UTF8.GetBytes(SystemCatalog.Key);

    // More than the clocks of two leaders differ.
    private const ulong LastStepsMs = 10_000;

    private readonly SortedDictionary<uint, ReplayedGroup> _groups = [];

    // An entry waits for those of other groups until the archive is complete this far beyond it.
    private const ulong LongestWaitForCauseMs = 60_000;

    // An invented step can make entries wait for each other, and then a valid one may have to go first. That is safe here, since its cause
    // is before the moment too. A replay to an earlier moment could end between both, so these are not Invented.
    private readonly HashSet<(uint Group, ulong Index)> _aheadOfCause = [];
    private readonly ScratchState _scratch;
    private readonly CausalOrder _order;
    private SystemCatalog _catalog = SystemCatalog.Empty;
    private ulong _latestMs;

    /// <summary>Installs the snapshot in an empty engine.</summary>
    /// <param name="layoutChangedMs">The <see cref="LayoutChangedMs"/> of the replay that has written the snapshot; otherwise 0.</param>
    /// <param name="entries">Its <see cref="Entries"/>; otherwise 0.</param>
    /// <exception cref="SnapshotCorruptException">The rows of a group do not have its digest.</exception>
    public ClusterReplay(ScratchState scratch, SnapshotFileReader snapshot, ulong layoutChangedMs = 0, long entries = 0)
    {
        (LayoutChangedMs, Entries) = (layoutChangedMs, entries);
        (_scratch, _order) = (scratch, new CausalOrder(_groups));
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

    /// <summary>Continues with the state that an earlier replay has left in the engine.</summary>
    internal ClusterReplay(ScratchState scratch)
    {
        (_scratch, _order) = (scratch, new CausalOrder(_groups));
        CreateState(SystemCatalog.Group);
        OpenGroupsOfCatalog();
    }

    /// <summary>Gets each change of a record, with the time of its entry.</summary>
    public Action<ulong, Effect>? Changed { get; set; }

    /// <summary>Gets the effects of each entry of a data group, before they are written.</summary>
    internal Action<IReadOnlyList<Effect>>? Committing { get; set; }

    /// <summary>Entries that wait for no cause, because they have none in any log.</summary>
    public HashSet<(uint Group, ulong Index)> Invented { get; init; } = [];

    /// <summary>Time of the latest entry that has changed the catalog or the owner of slots; 0: none.</summary>
    public ulong LayoutChangedMs { get; private set; }

    /// <summary>Time of the earliest entry that waits; null if none does.</summary>
    internal ulong? WaitingMs => _groups.Values.Select(group => group.Next?.TimeMs).Where(timeMs => timeMs > 0).Min();

    /// <summary>The first segment of which an entry waits; null if none does.</summary>
    internal long? WaitingSegment => _groups.Values.Where(group => group.Next is not null).Min(group => (long?)group.NextSegment);

    /// <summary>Whether all added entries are committed, and all groups proven.</summary>
    public bool IsSettled => _groups.Values.All(group => group is { Next: null, IsProven: true });

    public long Entries { get; private set; }

    internal IEnumerable<ReplayedGroup> Groups => _groups.Values.Where(group => group.State is not null);

    /// <summary>Returns the time before which an entry should have got its cause, if the archive is complete up to another one.</summary>
    public static ulong OverdueAt(ulong completeMs) => completeMs - Math.Min(completeMs, LongestWaitForCauseMs);

    /// <param name="segment">Number of the segment that has the entries.</param>
    public void Add(IEnumerable<ArchivedEntry> entries, long segment)
    {
        foreach (ArchivedEntry entry in entries)
        {
            GroupOf(entry.Group).Add(entry, segment);
            _latestMs = Math.Max(_latestMs, entry.TimeMs);
        }
    }

    /// <summary>Commits all entries up to a time that need not wait.</summary>
    /// <exception cref="ReplayException">An entry is missing, or a digest differs.</exception>
    public void Advance(ulong untilMs) => Advance(untilMs, untilMs);

    /// <inheritdoc cref="Advance(ulong)"/>
    /// <param name="knownMs">The time up to which all entries are added. Only the steps of moves shortly before it wait for others.</param>
    internal void Advance(ulong untilMs, ulong knownMs)
    {
        for (long before = -1; before < Entries; )
        {
            before = Entries;
            foreach (ReplayedGroup group in Groups.ToList())
            {
                while (MayCommit(group, untilMs, knownMs))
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
        if (_latestMs >= BeforeLastSteps(untilMs))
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

    /// <summary>
    /// Commits entries, whatever their time, until each group has a recorded digest. That proves the earlier states too, because the same
    /// entries give the same states.
    /// </summary>
    /// <returns>False if a group needs further entries for that.</returns>
    public bool TryProve()
    {
        foreach (ReplayedGroup group in Groups)
        {
            while (!group.IsProven)
            {
                if (group.Next is null)
                {
                    return false;
                }

                group.Commit();
            }
        }

        return true;
    }

    /// <summary>Returns the present state as the parts of a snapshot file.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Parts(SnapshotFileInfo info)
    {
        List<GroupSnapshot> views = OpenViews();
        try
        {
            foreach (ReadOnlyMemory<byte> part in SnapshotFileWriter.Parts(info, views))
            {
                yield return part;
            }
        }
        finally
        {
            views.ForEach(view => view.Dispose());
        }
    }

    /// <summary>Returns the present state, which later entries do not change. It takes over the scratch engine.</summary>
    /// <param name="info">Describes the snapshot from which the replay began.</param>
    /// <param name="untilMs">The moment that the replay was to reach.</param>
    public RestoredState Capture(SnapshotFileInfo info, ulong untilMs, int timeline)
    {
        List<GroupSnapshot> views = OpenViews();
        SnapshotFileInfo reached = info with
        {
            Number = views.Aggregate(0UL, (sum, view) => sum + view.Metadata.Position.Index),
            CreatedMs = Math.Min(untilMs, (WaitingMs - 1) ?? untilMs),
        };
        return new RestoredState(reached, views, _scratch) { Timeline = timeline, Entries = Entries };
    }

    private static ulong BeforeLastSteps(ulong untilMs) => untilMs - Math.Min(untilMs, LastStepsMs);

    private static byte[] LayoutKeyOf(uint group) => group == SystemCatalog.Group ? CatalogKey : [];

    private static bool ChangesLayout(ReplayedGroup group) =>
        group
            .Execute()
            .Effects.Any(effect => group.Id == SystemCatalog.Group ? effect.Key.Span.SequenceEqual(CatalogKey) : ChangesOwner(effect));

    private List<GroupSnapshot> OpenViews() => [.. Groups.Select(group => group.State!.OpenSnapshot())];

    private bool MayCommit(ReplayedGroup group, ulong untilMs, ulong knownMs)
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
        return next.TimeMs < BeforeLastSteps(knownMs) || !(BreaksLayout(group) || OvertakesOthers(group, untilMs, knownMs));
    }

    /// <summary>
    /// Whether the next entry is a step of a move that would pass an earlier entry of another group. The catalog could otherwise begin and
    /// cancel a move before the source has taken its first step, which would then never fit.
    /// </summary>
    private bool OvertakesOthers(ReplayedGroup group, ulong untilMs, ulong knownMs) =>
        ChangesLayout(group) && Groups.Any(other => other.Next?.TimeMs < group.Next!.Value.TimeMs && MayCommit(other, untilMs, knownMs));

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

        Committing?.Invoke(isSystem ? [] : effects);
        group.Commit();
        Entries++;
        LayoutChangedMs = changesLayout ? Math.Max(LayoutChangedMs, timeMs) : LayoutChangedMs;
        if (changesLayout && isSystem)
        {
            OpenGroupsOfCatalog();
        }
    }

    private void OpenGroupsOfCatalog()
    {
        _catalog = SystemCatalog.Decode(_groups[SystemCatalog.Group].State!.Get(CatalogKey));
        foreach (GroupRecord added in _catalog.Groups.Where(record => GroupOf(record.Id).State is null))
        {
            if (CreateState(added.Id) is { Applied.Index: 0 } state)
            {
                state.Bootstrap(_catalog.FirstMembersOf(added), GroupRecord.FirstEntry);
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
                ? new StateMachine(_scratch.Engine, group, new StateLimits(), _scratch.Cache)
                : new StateMachine(_scratch.Engine, group, first.Limits, _scratch.Cache, slot => first.FirstGroupOf(slot) == group);
    }
}
