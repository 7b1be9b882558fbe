using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Routing;

/// <summary>
/// Data groups are reached by Orleans calls, the system group over the peer channel, because it stores Orleans' membership. A node that
/// has not joined it yet, or has left it, asks the other members in turn.
/// </summary>
internal sealed class GroupRoutes(
    NodeInfo self,
    ReplicaHost host,
    LeaderChangeNotifier leaderChanges,
    RemoteGroups remote,
    PeerDirectory peers,
    PeerRoutes channel
) : IGroupRoutes
{
    private const uint SystemGroup = SystemCatalog.Group;

    public int LeaderOf(uint group) => IsLocal(group) ? host.LeaderOf(group) : remote.LeaderOf(group);

    public Task LeaderChange(uint group, int known) =>
        IsLocal(group) ? leaderChanges.ChangeFrom(group, known)
        : group == SystemGroup && !host.HasLeft ? leaderChanges.ChangeFrom(group, known: 0)
        : remote.FailureOf(known);

    public void Observe(uint group, int asked, ShardReply? reply)
    {
        if (!IsLocal(group))
        {
            remote.Observe(group, asked, reply);
        }
    }

    public async Task<ShardReply> WriteAsync(uint group, ReadOnlyMemory<byte> batch) =>
        ShardReplies.From(group, await host.WriteAsync(group, batch).ConfigureAwait(false), host.Space);

    public ValueTask<ShardReply>? Forward(int to, uint group, ReadOnlyMemory<byte> batch) =>
        group == SystemGroup
            ? new(AskAsync(to, IsLocal(group) ? PeerRequest.WriteHere : PeerRequest.Write, batch))
            : peers.Find(to)?.Write(group, batch);

    public async Task<ShardReply?> QueryAsync(int leader, uint group, ReadOnlyMemory<byte> batch, bool isLinearizable, RetryTimer retry)
    {
        if (!IsLocal(group))
        {
            return await QueryRemoteAsync(leader, group, batch, isLinearizable, retry).ConfigureAwait(false);
        }

        Outcome outcome = await host.QueryAsync(group, batch, isLinearizable).ConfigureAwait(false);

        // Only the leader can keep new locks from overtaking a page.
        bool hasOtherLeader = leader != self.Node && leader != 0;
        if (hasOtherLeader && IsLockedPage(batch, outcome))
        {
            return await QueryRemoteAsync(leader, group, batch, isLinearizable, retry).ConfigureAwait(false)
                ?? ShardReplies.From(group, outcome);
        }

        // The replica of a new group exists shortly after the catalog names it.
        bool isEarly = outcome.Kind == OutcomeKind.NoSuchGroup && host.Catalog.IsBootstrapped;
        return outcome.Kind == OutcomeKind.NotLeader || isEarly ? null : ShardReplies.From(group, outcome);
    }

    private static bool IsLockedPage(ReadOnlyMemory<byte> batch, Outcome outcome) =>
        outcome.Kind == OutcomeKind.Done && QueryBatchParts.RefusalOf(outcome.Result) == RefusalReason.Busy && PageQuery.Is(batch.Span);

    private async Task<ShardReply?> QueryRemoteAsync(
        int leader,
        uint group,
        ReadOnlyMemory<byte> batch,
        bool isLinearizable,
        RetryTimer retry
    )
    {
        ShardReply? reply = null;
        Task failure = LeaderChange(group, leader);
        if (
            (
                group == SystemGroup
                    ? AskAsync(leader, PeerRequest.Read, batch)
                    : peers.Find(leader)?.Query(group, batch, isLinearizable).AsTask()
            ) is
            { } call
        )
        {
            TaskWaits.Observe(call);
            await retry.WaitAsync(Task.WhenAny(call, failure)).ConfigureAwait(false);
            reply = call.IsCompletedSuccessfully ? await call.ConfigureAwait(false) : null;
        }

        Observe(group, leader, reply);
        return reply?.Status is ShardStatus.Unavailable or ShardStatus.NoSuchGroup or ShardStatus.ShuttingDown ? null : reply;
    }

    /// <summary>Answers a read or write of the system group from the peer channel.</summary>
    public Task<Outcome> AnswerAsync(PeerRequest request, ReadOnlyMemory<byte> batch) =>
        request == PeerRequest.Read ? host.QueryAsync(SystemGroup, batch, linearizable: true)
        : request == PeerRequest.Write && host.LeaderOf(SystemGroup) is var leader && leader != self.Node
            ? channel.AskAsync(leader, PeerRequest.WriteHere, batch)
        : host.WriteAsync(SystemGroup, batch);

    private bool IsLocal(uint group) => group == SystemGroup ? host.LeaderOf(group) != 0 && !host.HasLeft : host.Placement.IsLocal(group);

    private async Task<ShardReply> AskAsync(int node, PeerRequest request, ReadOnlyMemory<byte> batch) =>
        ShardReplies.From(SystemGroup, await channel.AskAsync(node, request, batch).ConfigureAwait(false));
}
