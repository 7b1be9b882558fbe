using Lattice.Core.Disk;
using Lattice.Core.Replication;
using Lattice.Node.Peers;
using Lattice.Node.Status;
using Lattice.Node.Verifiers;
using Lattice.Protocol.Calls;

namespace Lattice.Node.Divergences;

/// <summary>
/// With <c>[verification] on_divergence = "rebuild"</c>, does to a diverged node what an operator would do with
/// <c>clear-divergence</c>. The node then recovers like any node that has lost its data.
/// </summary>
internal sealed class AutomaticRebuild(NodeSettings settings, IDisk disk, TimeProvider time)
{
    private const string Who = "the node itself (on_divergence)";

    private readonly DivergenceMark _mark = new(settings, disk);

    /// <summary>Whether the node would clear a divergence itself.</summary>
    public bool IsAllowed => settings.Verification.RebuildsOnDivergence && FindObstacle() is null;

    /// <summary>Returns why a node with the setting needs an operator nevertheless; null if it does not.</summary>
    public string? FindObstacle()
    {
        if (settings.Cluster.Peers.Count < 3)
        {
            return "fewer than three nodes have no majority without it";
        }

        if (RebuildRecord.Read(disk, settings.Storage.DataDirectory) is not { } last || !last.IsRecent(time.GetUtcNow()))
        {
            return null;
        }

        bool wasInterrupted = last.Incident == _mark.Read()?.Id;
        return wasInterrupted ? null : "it has done so within the last day";
    }

    /// <summary>Moves the data aside if a majority agrees. The caller has locked the data directory, and nothing in it is open.</summary>
    /// <param name="peers">Reaches the other nodes without this node's replicas.</param>
    /// <returns>Why the data stays; null: it was moved.</returns>
    public async Task<string?> TryClearAsync(IPeerConnector peers)
    {
        if (await FindMissingMajorityAsync(peers).ConfigureAwait(false) is { } missing)
        {
            return $"Node {settings.Node} has diverged, and rebuilds itself once a majority agrees without it: {missing}. "
                + "See 'lattice status'.";
        }

        // The record is written first, so that no crash lets a rebuild go unnoticed.
        DateTimeOffset now = time.GetUtcNow();
        new RebuildRecord(now, _mark.Read()?.Id ?? "unknown").Write(disk, settings.Storage.DataDirectory);
        _mark.Clear(Who, now);
        return null;
    }

    /// <summary>Returns what is missing; null if a peer sees an agreeing majority in all groups of this node.</summary>
    private async Task<string?> FindMissingMajorityAsync(IPeerConnector peers)
    {
        Outcome[] answers = await PeerGreeting.AskAllAsync(settings, peers, PeerRequest.ClusterStatus, default, time).ConfigureAwait(false);
        IReadOnlyList<uint>? groupsWithout = answers
            .Where(answer => answer.Kind == OutcomeKind.Done)
            .Select(answer => AgreeingMajority.FindGroupsWithout(CallCodec.Decode<ClusterStatus>(answer.Result), settings.Node))
            .MinBy(groups => groups.Count);
        return groupsWithout switch
        {
            null => "no other node answers",
            [] => null,
            [var first, ..] => $"group {first} has none",
        };
    }
}
