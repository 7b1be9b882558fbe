using System.Globalization;
using Lattice.Archive.Backups;
using Lattice.Client;
using Lattice.Client.Core.Groups;
using Lattice.Core.Consensus;
using Lattice.Core.Sharding;
using Lattice.Core.Snapshots;
using Lattice.Node.Status;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Backup;

/// <summary>The snapshots that make up one backup: that of a node, or one of each group of the cluster.</summary>
internal sealed class BackupSources(LatticeClient client, string who) : IAsyncDisposable
{
    public const int StatusTimeoutMs = 2000;

    private readonly List<BackupSource> _sources = [];

    // 0: the backup is of the cluster.
    private int _node;

    public BackupDoubts Doubts { get; private set; }

    public long EstimatedBytes => _sources.Sum(source => source.Ticket.EstimatedBytes);

    private BackupTicket First => _sources[0].Ticket;

    private ulong Number => _sources.SelectMany(s => s.Ticket.Groups).Aggregate(0UL, (sum, group) => sum + group.AppliedIndex);

    private DateTimeOffset TakenAt => _sources.Min(source => source.Ticket.TakenAt);

    /// <summary>Takes the snapshots of one node, or else of the cluster, while transactions and moves are held.</summary>
    public async Task TakeAsync(int? node, TimeSpan timeout, CancellationToken cancellation) =>
        Doubts = await client.CreateBarrier().RunAsync(() => OpenAsync(node, timeout, cancellation), timeout, cancellation);

    /// <summary>Takes the snapshots in place of earlier ones, and returns their positions.</summary>
    public async Task<IEnumerable<(uint Group, ulong Applied)>> OpenAsync(int? node, TimeSpan timeout, CancellationToken cancellation)
    {
        await DisposeAsync();
        _node = node ?? 0;
        await (node is null ? OpenClusterAsync(timeout, cancellation) : OpenAsync(_node, groups: null, cancellation));

        // The positions of a node that could not catch up may be those of another history, so they count as the earliest.
        bool isCurrent = _sources.TrueForAll(source => !source.Ticket.MayBeOutdated);
        return _sources
            .SelectMany(source => source.Ticket.Groups)
            .Select(group => (group.Group, isCurrent ? group.AppliedIndex : 0))
            .Concat(First.MissingGroups.Where(_ => _node != 0).Select(group => (group, TransactionBarrier.LeftOut)));
    }

    /// <summary>Takes a snapshot of each group on one node. Repeats that until the snapshots have every slot exactly once.</summary>
    private async Task OpenClusterAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        var retry = new RetryTimer(client.Runtime.Time, timeout, cancellation);
        while (true)
        {
            ClusterStatus status = await client.Administration.StatusAsync(StatusTimeoutMs, cancellation);
            await Task.WhenAll(Choose(status).Select(share => OpenAsync(share.Key, [.. share], cancellation)));
            var coverage = new SlotCoverage(
                _sources.SelectMany(s => s.Ticket.Groups.Select(group => group.Group).Zip(s.Ticket.Layouts)).ToDictionary()
            );
            if (coverage.IsWhole && coverage.Layouts.Count > 1)
            {
                return;
            }

            if (retry.IsOver)
            {
                throw new LatticeUnavailableException(
                    coverage.Missing.Count > 0
                        ? $"No backup was made: no running node has group {string.Join(", ", coverage.Missing)}. "
                            + "Start the nodes that are down ('lattice status'), and repeat the command."
                        : "No backup was made: the groups did not agree on their slots, because a move or the bootstrap is incomplete. "
                            + "Check 'lattice status' and 'lattice admin operations', and repeat the command."
                );
            }

            await DisposeAsync();
            await retry.NextAsync();
        }
    }

    public BackupManifest Describe() =>
        new()
        {
            Format = BackupManifest.CurrentFormat,
            Node = _node,
            Cluster = First.Cluster,
            ClusterId = First.ClusterId.ToString("x16", CultureInfo.InvariantCulture),
            LatticeVersion = First.Version,
            TakenAt = TakenAt,
            Snapshot = SnapshotFile.NameOf(Number),
            Groups = [.. _sources.SelectMany(GroupsOf).OrderBy(group => group.Group)],
            MissingGroups = _node != 0 && First.MissingGroups.Count > 0 ? First.MissingGroups : null,
            MayBeOutdated = Doubts.HasFlag(BackupDoubts.Outdated) ? true : null,
            MayHavePartialTransactions = Doubts.HasFlag(BackupDoubts.PartialTransactions) ? true : null,
        };

    /// <summary>Reads the nodes one after another, and writes their groups as one snapshot file.</summary>
    public async Task CopyAsync(Action<ReadOnlySpan<byte>> write, CancellationToken cancellation)
    {
        var info = new SnapshotFileInfo(Number, (ulong)TakenAt.ToUnixTimeMilliseconds(), _node, First.ClusterId, First.Cluster);
        var file = new SnapshotFileBuilder(info, write);
        foreach (BackupSource source in _sources)
        {
            await file.AddFileAsync(source.ReadAsync(cancellation), source.Ticket.Groups.Count);
        }

        file.Finish();
    }

    /// <summary>The file is complete and checked.</summary>
    public void Stored() => _sources.ForEach(source => source.IsStored = true);

    /// <summary>Ends the backups on the nodes.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_sources.Select(source => source.DisposeAsync().AsTask()));
        _sources.Clear();
    }

    /// <summary>
    /// Returns the groups by node, the system group first. A group is read from its leader, which has every acknowledged write, or else
    /// from its most advanced replica.
    /// </summary>
    internal static IEnumerable<IGrouping<int, uint>> Choose(ClusterStatus status)
    {
        return status
            .Nodes.Where(ReplicaStates.IsInformed)
            .SelectMany(node => node.Groups.Select(replica => (node.Node, Replica: replica)))
            .Where(r => r.Replica is { Applied: > 0, RaftRole: not RaftRole.Removed })
            .GroupBy(r => r.Replica.Group)
            .OrderBy(group => group.Key)
            .Select(group =>
            {
                // A leader has been replaced if a replica follows one of a later term. A later term alone may be of an abandoned history.
                ulong term = group.Max(r => r.Replica.Leader == 0 ? 0 : r.Replica.Term);
                return group.MaxBy(r => (r.Replica.RaftRole == RaftRole.Leader && r.Replica.Term == term, r.Replica.Applied));
            })
            .GroupBy(r => r.Node, r => r.Replica.Group);
    }

    private IEnumerable<BackupManifestGroup> GroupsOf(BackupSource source) =>
        source.Ticket.Groups.Select(g => new BackupManifestGroup(
            g.Group,
            g.AppliedIndex,
            g.Term,
            g.Confirmed,
            _node == 0 ? source.Node : null
        ));

    private Task OpenAsync(int node, uint[]? groups, CancellationToken cancellation)
    {
        _sources.Add(new BackupSource(client.Administration, client.Runtime, node, who));
        return _sources[^1].OpenAsync(groups, cancellation);
    }
}
