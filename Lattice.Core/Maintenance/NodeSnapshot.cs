using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.Groups;
using Lattice.Core.Replication;
using Lattice.Core.Sharding;
using Lattice.Core.Snapshots;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Protocol.Threading;

namespace Lattice.Core.Maintenance;

/// <summary>
/// A snapshot of the groups that a node stores, each at an entry boundary. The source of snapshot files and backups. Holds snapshots of
/// the engine until it is disposed.
/// </summary>
public sealed class NodeSnapshot : IDisposable
{
    private static readonly TimeSpan LongestWaitForReplica = TimeSpan.FromSeconds(10);

    // A new group is opened within milliseconds. A replica that waits for a snapshot may stay empty for minutes.
    private static readonly TimeSpan LongestWaitForNewReplica = TimeSpan.FromMilliseconds(250);

    // The moment at which slots change their group takes milliseconds.
    private static readonly TimeSpan LongestWaitForMove = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan LongestWaitForHistory = TimeSpan.FromSeconds(2);

    private readonly List<GroupSnapshot> _groups;

    private NodeSnapshot(SnapshotFileInfo info, List<GroupSnapshot> groups, SlotCoverage coverage) =>
        (Info, _groups, Coverage) = (info, groups, coverage);

    /// <summary>The slots of the node's groups, and the groups that it lacks.</summary>
    public SlotCoverage Coverage { get; }

    /// <summary>Header of the snapshot file. Its number is the sum of the groups' applied indexes, which normally only grows.</summary>
    public SnapshotFileInfo Info { get; }

    /// <summary>Metadata of each group's part, ordered by group.</summary>
    public IEnumerable<(uint Group, SnapshotMetadata Metadata)> Groups => _groups.Select(group => (group.Group, group.Metadata));

    /// <summary>
    /// Contents of the snapshot file, in parts of limited size. Each part is valid until the next one is read. Can be enumerated
    /// once.
    /// </summary>
    /// <exception cref="StateDivergenceException">The state is damaged. All parts read so far are invalid.</exception>
    public IEnumerable<ReadOnlyMemory<byte>> Parts() => SnapshotFileWriter.Parts(Info, _groups);

    /// <summary>
    /// Opens snapshots of all replicas that have a state, each in its loop. Null: a loop did not respond in time, or the replicas
    /// are too far behind a move of slots.
    /// </summary>
    internal static async Task<NodeSnapshot?> TakeAsync(NodeCore core, NodeCoreOptions options, TimeProvider time, ulong lowestNumber = 0)
    {
        var retry = new RetryTimer(time, LongestWaitForMove);
        await WaitForRecordOfHistoryAsync(core, time).ConfigureAwait(false);
        while (await OpenAllAsync(core, time).ConfigureAwait(false) is [_, ..] views)
        {
            SlotCoverage coverage = SlotCoverage.Of(views);
            bool expectsMore =
                retry.Elapsed < LongestWaitForNewReplica && coverage.Missing.Any(group => core.Catalog.IsOn(group, options.Node));
            if (coverage.IsConsistent && !expectsMore)
            {
                ulong number = Math.Max(lowestNumber, views.Aggregate(0UL, (sum, group) => sum + group.Metadata.Position.Index));
                ulong nowMs = (ulong)time.GetUtcNow().ToUnixTimeMilliseconds();
                var info = new SnapshotFileInfo(number, nowMs, options.Node, core.Identity.ClusterId, options.ClusterName);
                return new NodeSnapshot(info, views, coverage);
            }

            views.ForEach(group => group.Dispose());
            if (!await retry.NextAsync().ConfigureAwait(false))
            {
                break;
            }
        }

        return null;
    }

    /// <summary>Removes all other groups from the snapshot.</summary>
    public void Retain(IReadOnlyCollection<uint> groups)
    {
        foreach (GroupSnapshot other in _groups.FindAll(group => !groups.Contains(group.Group)))
        {
            _groups.Remove(other);
            other.Dispose();
        }
    }

    /// <returns>Path of the snapshot file.</returns>
    internal string Write(IDisk disk, string directory, Action<long>? written) =>
        SnapshotFile.Write(disk, directory, Info, _groups, written);

    /// <inheritdoc/>
    public void Dispose() => Retain([]);

    /// <summary>A new leader writes it with its first tick. A node without a leader must still be able to save what it has.</summary>
    private static async Task WaitForRecordOfHistoryAsync(NodeCore core, TimeProvider time)
    {
        var retry = new RetryTimer(time, LongestWaitForHistory);
        while (!core.IsHistoryRecorded && !retry.IsOver)
        {
            await retry.NextAsync().ConfigureAwait(false);
        }
    }

    private static async Task<List<GroupSnapshot>> OpenAllAsync(NodeCore core, TimeProvider time)
    {
        Task<GroupSnapshot?>[] views = [.. core.Replicas.Select(replica => core.CallAsync(replica.Group, Open, absent: null))];
        Task<GroupSnapshot?[]> all = Task.WhenAll(views);
        if (!await all.WaitAtMostAsync(LongestWaitForReplica, time).ConfigureAwait(false))
        {
            Array.ForEach(views, view => _ = view.ContinueWith(static late => late.Result?.Dispose(), TaskScheduler.Default));
        }

        return all.IsCompleted ? [.. (await all.ConfigureAwait(false)).OfType<GroupSnapshot>().OrderBy(group => group.Group)] : [];

        static GroupSnapshot? Open(ReplicaLoop loop) =>
            loop.State is { Applied.Index: > 0 } or { Group: SystemCatalog.Group } ? loop.State.OpenSnapshot() : null;
    }
}
