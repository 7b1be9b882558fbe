using System.Collections.Immutable;
using Lattice.Archive.Format;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Histories;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Archiving;

/// <summary>The cluster, as the archiver sees and asks it.</summary>
internal sealed class ArchivedCluster(ReplicaHost host, MemberDirectory members, PeerLinks links, PeerDirectory peers, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    public TimeProvider Time => time;

    public ulong NowMs => host.CalendarMs;

    public SystemCatalog Catalog => host.Catalog;

    /// <summary>Null: the cluster has none yet.</summary>
    public History? History => host.History.Own;

    /// <summary>The leader of the system group archives.</summary>
    public bool IsArchiver =>
        host.Catalog.IsBootstrapped && !host.History.HasEnded && host.StatusOf(SystemCatalog.Group)?.Role == RaftRole.Leader;

    /// <inheritdoc cref="ReplicaHost.IsPaused"/>
    public bool IsPaused => host.IsPaused;

    /// <inheritdoc cref="ReplicaHost.PauseRevision"/>
    public ulong PauseRevision => host.PauseRevision;

    /// <summary>False while this node's data is being replaced.</summary>
    public bool KnowsMembers => Members is not null;

    /// <inheritdoc cref="Archive.Format.Segment.Incarnations"/>
    /// <exception cref="ArchiveException">
    /// This node does not know them. Without any, it would take the cluster's timeline for that of another history, and begin a new one.
    /// </exception>
    public ImmutableArray<ulong> Incarnations =>
        Members is { } system
            ? [.. system.Voters.Select(system.IncarnationOf).Where(id => id != 0)]
            : throw new ArchiveException("The node's own data is being replaced. Another node continues the archive.");

    /// <summary>False if most voters of the system group are known to be down.</summary>
    public bool SeemsToHaveMajority =>
        host.StatusOf(SystemCatalog.Group)?.Configuration.Voters is { } voters && 2 * voters.Count(SeemsToRun) > voters.Count;

    private Configuration? Members =>
        host.StatusOf(SystemCatalog.Group) is { Role: not RaftRole.Recovering, Configuration: { IsEmpty: false } known } ? known : null;

    /// <summary>Whether a timeline may get the cluster's next entries. The first history continues one that began without any.</summary>
    public bool HasHistoryOf(TimelineHeader timeline) => History.Match(timeline.History?.Id ?? 0, host.HistoryId);

    public ulong NewId() => (ulong)host.Random.NextInt64(1, long.MaxValue);

    /// <summary>Returns true if this node still archives, and its catalog is that of the cluster.</summary>
    public async Task<bool> ConfirmAsync(CancellationToken cancellation)
    {
        Task<Outcome> read = host.QueryAsync(SystemCatalog.Group, QueryBatch.EncodeGets([]), linearizable: true);
        return await read.WaitAtMostAsync(Timeout, time, cancellation) && (await read).Kind == OutcomeKind.Done && IsArchiver;
    }

    /// <summary>Asks all nodes that seem to run. The answer of a silent one is the default value.</summary>
    public Task<(int Node, T? Answer)[]> AskAllAsync<T>(Func<IReplicaCalls, ValueTask<T>> query) =>
        Task.WhenAll(members.Members().Where(SeemsToRun).Select(async node => (node, await peers.AskAsync(node, query, Timeout))));

    /// <summary>Returns null if the node does not answer.</summary>
    public Task<BackupPart?> ReadSnapshotAsync(int node, ulong id, long number) =>
        peers.AskAsync(node, peer => peer.ArchivePart(id, number), System.Threading.Timeout.InfiniteTimeSpan);

    /// <summary>Returns the status of each member; null for a silent one.</summary>
    public async Task<(int Node, NodeStatus? Status)[]> GetStatusOfAllAsync()
    {
        Dictionary<int, NodeStatus?> answers = (await AskAllAsync(static peer => peer.GetStatus())).ToDictionary();
        return [.. members.Members().Select(node => (node, answers.GetValueOrDefault(node)))];
    }

    /// <inheritdoc cref="IReplicaCalls.ArchiveFlush"/>
    public Task<bool> FlushAsync(TimeSpan timeout) =>
        peers.AskAsync(host.LeaderOf(SystemCatalog.Group), static peer => peer.ArchiveFlush(), timeout);

    private bool SeemsToRun(int node) => links.Find(node)?.Silence is null;
}
