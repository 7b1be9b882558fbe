using System.Text;
using Lattice.Archive.Format;
using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Snapshots;
using Lattice.Core.State;
using Lattice.Core.Storage;

namespace Lattice.Archive.Replay;

/// <summary>Executes the entries of all groups on a snapshot of the cluster, in an order that the cluster could have had.</summary>
internal sealed class ClusterReplay
{
    private static readonly byte[] CatalogKey = Encoding.UTF8.GetBytes(SystemCatalog.Key);

    private readonly SortedDictionary<uint, ReplayedGroup> _groups = [];
    private readonly RecordCache _cache = new(0);
    private readonly IStateEngine _engine;
    private readonly CausalOrder _order;
    private SystemCatalog _catalog = SystemCatalog.Empty;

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
            GroupOf(entry.Group).Add(entry);
        }
    }

    /// <summary>Commits all entries up to a time that need not wait. The result does not depend on the order of the attempts.</summary>
    /// <exception cref="ArchiveException">An entry is missing, or a digest differs.</exception>
    public void Advance(ulong untilMs)
    {
        for (long before = -1; before < Entries; )
        {
            before = Entries;
            foreach (ReplayedGroup group in Groups.ToList())
            {
                while (group.Next?.TimeMs <= untilMs && (group.Id == SystemCatalog.Group || _order.Allows(group)))
                {
                    Commit(group);
                }
            }
        }
    }

    private void Commit(ReplayedGroup group)
    {
        ulong timeMs = group.Next!.Value.TimeMs;
        IReadOnlyList<Effect> effects = group.Execute().Effects;
        bool isSystem = group.Id == SystemCatalog.Group;
        bool changesLayout = effects.Any(effect => isSystem ? effect.Key.Span.SequenceEqual(CatalogKey) : ChangesOwner(effect));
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
