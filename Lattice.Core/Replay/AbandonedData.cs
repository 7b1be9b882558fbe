using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Histories;
using Lattice.Core.Log;
using Lattice.Core.Snapshots;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;

namespace Lattice.Core.Replay;

/// <summary>
/// The data of a stopped node, which its cluster has left behind. If the node can never start with it, that includes the entries whose
/// commit it has not seen: another node may have acknowledged them.
/// </summary>
public sealed class AbandonedData : IDisposable
{
    private readonly NodeCoreOptions _options;
    private readonly IDisk _disk;
    private readonly NodeIdentity _node;
    private readonly HistoryJoin? _join;
    private readonly bool _cannotJoin;
    private readonly SystemCatalog _catalog;
    private readonly bool _maySlotsHaveMoved;

    // A branch has only the revision that its node had applied. The replay finds that of the last entry which it has kept.
    private readonly Dictionary<uint, ulong> _keptRevisions = [];

    private AbandonedData(
        NodeCoreOptions options,
        IDisk disk,
        NodeIdentity node,
        HistoryJoin? join,
        WriteAheadLog log,
        ScratchState scratch
    )
    {
        (_options, _disk) = (options, disk);
        (_node, _join, _cannotJoin) = (node, join, join?.FindObstacle() is not null);
        var cache = new RecordCache(0);
        StateMachine system = Replay(new StateMachine(scratch.Engine, SystemCatalog.Group, new StateLimits(), cache), log, scratch);
        _catalog = SystemRecord.Read(system, SystemCatalog.Key, static value => SystemCatalog.Decode(value)) ?? SystemCatalog.Empty;
        ulong catalogRevision = system.Records.ReadToWrite(Encoding.UTF8.GetBytes(SystemCatalog.Key)).Revision;
        _maySlotsHaveMoved = _catalog.NextMove is not null || catalogRevision > KeptRevisionOf(SystemCatalog.Group);
        IEnumerable<StateMachine> data =
            from id in log.Groups.Order()
            where id != SystemCatalog.Group && !node.Generations.IsDeleted(id)
            let stored = new StateMachine(scratch.Engine, id, _catalog.Limits, cache, slot => _catalog.FirstGroupOf(slot) == id)
            select Replay(stored, log, scratch);
        StateMachine[] states = [system, .. data.Where(state => state.Applied.Index > 0)];
        List<GroupSnapshot> views = [.. states.Select(state => state.OpenSnapshot())];
        ulong number = states.Aggregate(0UL, (sum, state) => sum + state.Applied.Index);
        var info = new SnapshotFileInfo(number, states.Max(state => state.ClockMs), node.Node, node.ClusterId, node.ClusterName);
        State = new RestoredState(info, views, scratch) { Timeline = 0 };
    }

    /// <summary>Everything that the node has.</summary>
    public RestoredState State { get; }

    /// <summary>Whether the cluster has several data groups, and so transactions over groups.</summary>
    public bool HasSeveralGroups => _catalog.Groups.Length > 1;

    /// <summary>Applies the rest of the node's log. The caller has locked the data directory.</summary>
    /// <exception cref="IOException">The directory is not that of the node.</exception>
    public static AbandonedData Open(NodeCoreOptions options, IDisk disk, Func<IStateEngine> openEngine)
    {
        string directory = options.DataDirectory;
        if (NodeIdentity.Load(disk, directory) is not { } node || node.Node != options.Node)
        {
            throw new IOException($"{directory} is not the data directory of node {options.Node}. Give the right one with --data-dir.");
        }

        var known = HistoryFile.Load(disk, directory, node);
        using WriteAheadLog log = OpenLog(options, disk, node);
        var scratch = new ScratchState(openEngine());
        try
        {
            return new AbandonedData(
                options,
                disk,
                node,
                known.Successor is null ? null : new HistoryJoin(node, known, log, scratch.Engine),
                log,
                scratch
            );
        }
        catch
        {
            scratch.Dispose();
            throw;
        }
    }

    /// <summary>Returns the records that were written after the cluster left this history. All, if that point is unknown.</summary>
    /// <exception cref="IOException">The node has not refused to start with this data.</exception>
    public IEnumerable<SnapshotRecord> LaterRecords()
    {
        if (!_cannotJoin)
        {
            throw new IOException(
                _join is null
                    ? $"This data of node {_node.Node} has met no later history, so it is unknown which of its records the cluster lacks. "
                        + "Check the directory. --backup FILE saves all its data, which 'lattice backup list FILE' prints."
                    : $"Node {_node.Node} has nothing that the cluster lacks. Start it: it joins by itself."
            );
        }

        Dictionary<uint, ulong> kept = _catalog.Groups.ToDictionary(group => group.Id, group => KeptRevisionOf(group.Id));

        // A record that has moved may have its revision from any group.
        ulong lowest = kept.Values.DefaultIfEmpty().Min();
        return State
            .Records([])
            .Where(found => found.Record.Revision > (_maySlotsHaveMoved ? lowest : kept.GetValueOrDefault(GroupOf(found.Key.Span))));
    }

    /// <summary>
    /// Returns the keys of <see cref="LaterRecords"/> that are known to have had no record when the cluster left this history. If the
    /// cluster lacks one of the other keys, it may have deleted that since.
    /// </summary>
    public IReadOnlySet<byte[]> FindNewKeys()
    {
        var newKeys = new HashSet<byte[]>(ByteKeyComparer.Instance);
        if (_join?.Missed is not [_, ..] missed || _maySlotsHaveMoved)
        {
            return newKeys;
        }

        using WriteAheadLog log = OpenLog(_options, _disk, _node);
        string snapshots = Path.Combine(_options.DataDirectory, "snapshots");
        foreach (IGrouping<uint, byte[]> later in LaterRecords().Select(found => found.Key.ToArray()).GroupBy(key => GroupOf(key)))
        {
            var keys = new HashSet<byte[]>(later, ByteKeyComparer.Instance);
            if (new KeptKeys(_disk, snapshots, log.Group(later.Key), entry => MayBeKept(later.Key, entry)).TryRemoveFrom(keys))
            {
                newKeys.UnionWith(keys);
            }
        }

        return newKeys;

        bool MayBeKept(uint group, LogPosition entry) =>
            missed.Any(branch => branch.Unbroken.Contains(group) || branch.PointOf(group)?.Includes(entry) == true);
    }

    public void Dispose() => State.Dispose();

    private static WriteAheadLog OpenLog(NodeCoreOptions options, IDisk disk, NodeIdentity node) =>
        WriteAheadLog.Open(disk, StartupIdentity.LogDirectory(options), options.Log with { NewLogId = node.Incarnation });

    private uint GroupOf(ReadOnlySpan<byte> key) => _catalog.GroupOf(SlotHash.SlotOf(key)) ?? 0;

    private StateMachine Replay(StateMachine state, WriteAheadLog log, ScratchState scratch)
    {
        GroupLog own = log.Group(state.Group);
        NoteIfKept(state);
        foreach (Entry entry in own.EntriesAfter(state.Applied.Index).TakeWhile(next => _cannotJoin || next.Index <= own.HardState.Commit))
        {
            state.Apply([entry]);
            NoteIfKept(state);
            scratch.FlushIfFull();
        }

        return state;
    }

    private void NoteIfKept(StateMachine state)
    {
        if (_join?.IsKept(state.Group, state.Applied) == true)
        {
            _keptRevisions[state.Group] = state.Revision;
        }
    }

    /// <summary>Returns the revision up to which the cluster has all writes of a group; 0 if it has none of them.</summary>
    private ulong KeptRevisionOf(uint group) =>
        _join?.Missed is [_, ..] missed
            ? Math.Max(_keptRevisions.GetValueOrDefault(group), missed.Min(branch => branch.KeptRevisionOf(group)))
            : 0;
}
