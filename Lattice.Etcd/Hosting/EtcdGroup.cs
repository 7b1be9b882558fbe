using Lattice.Core.Divergences;
using Lattice.Core.Hosting;
using Lattice.Etcd.Storage;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Node.Hosting;
using Lattice.Node.Routing;
using Lattice.Node.Withdrawals;
using Lattice.Protocol.Peers;
using Lattice.Protocol.Threading;
using Members = Lattice.Core.Consensus.Configuration;

namespace Lattice.Etcd.Hosting;

/// <summary>Routes the requests of the etcd layer like those of a client.</summary>
internal sealed class EtcdGroup(
    NodeInfo self,
    ReplicaHost host,
    IOwnRequests requests,
    IPeerDirectory peers,
    ILoginWithdrawals withdrawals,
    TimeProvider time
) : IEtcdGroup
{
    public int Node => self.Node;

    public int Leader => requests.LeaderOf(Group);

    public TimeProvider Time => time;

    public long CalendarMs => (long)host.CalendarMs;

    public Random Random => host.Random;

    public ulong ClusterId => host.Catalog.ClusterId;

    public (ulong Term, ulong Commit, ulong Applied) Raft =>
        host.StatusOf(Group) is { } status ? (status.Term, status.Commit, status.Applied.Index) : default;

    public (int ValueBytes, int Operations) Limits => (host.Catalog.Limits.MaxValueBytes, host.Catalog.Limits.MaxTransactionOperations);

    public IEnumerable<ulong> Incarnations => IncarnationsOf(host.StatusOf(Group)?.Configuration ?? Members.Empty);

    public ulong History => host.HistoryId;

    // Before the bootstrap, requests wait for the first data group. It rejects them if it does not own the slot.
    private uint Group => host.Catalog.GroupOf(Journal.Slot) ?? 1;

    /// <summary>A learner takes no part in the recovery after a restore, and keeps its former incarnation until it joins again.</summary>
    public static IEnumerable<ulong> IncarnationsOf(Members members) => members.Voters.Select(members.IncarnationOf).Where(id => id != 0);

    public bool WasRecoveredSince(ulong history) => host.WasRecoveredSince(history, Group);

    public Task LeaderChange(int known) => requests.LeaderChange(Group, known);

    public void ReportNotLeader(int node) => requests.ReportNotLeader(Group, node);

    public void Withdraw(IEnumerable<string> logins) => withdrawals.Withdraw(logins);

    public void Halt(string finding) =>
        host.ReportFatal(
            new StateDivergenceException(
                new Divergence
                {
                    Kind = DivergenceKind.CacheChecksum,
                    Phase = DivergencePhase.Read,
                    Group = host.StatusOf(Group) is null ? 0 : Group,
                    Message = finding,
                }
            )
        );

    public async Task<ReadOnlyMemory<byte>> QueryAsync(byte[] batch, TimeSpan timeout, bool isLocal)
    {
        if (isLocal)
        {
            return (await host.QueryAsync(Group, batch, linearizable: false).ConfigureAwait(false)).Result;
        }

        ShardReply reply = await requests.QueryAsync(Group, Request(batch, timeout)).ConfigureAwait(false);
        return reply.Status == ShardStatus.Ok ? reply.Payload : default;
    }

    public async Task<(WriteStatus Status, CommandResult? Result)> WriteAsync(Command command, TimeSpan timeout)
    {
        ShardReply reply = await requests.WriteAsync(Group, Request(WriteBatch.Encode([command]), timeout)).ConfigureAwait(false);
        return reply.Status switch
        {
            ShardStatus.Ok => (WriteStatus.Executed, WriteBatch.DecodeResults(reply.Payload)[0]),
            ShardStatus.OutcomeUnknown => (WriteStatus.Unknown, null),
            ShardStatus.DiskFull => (WriteStatus.DiskFull, null),
            _ => (WriteStatus.NotExecuted, null),
        };
    }

    public Task<ReadOnlyMemory<byte>>? Send(int node, byte[] request)
    {
        Task<ReadOnlyMemory<byte>>? call = peers.Find(node)?.Etcd(request).AsTask();
        TaskWaits.Observe(call);
        return call;
    }

    private static ShardRequest Request(byte[] batch, TimeSpan timeout) =>
        new()
        {
            Payload = batch,
            TimeoutMs = (int)timeout.TotalMilliseconds,
            Consistency = ReadConsistency.Linearizable,
        };
}
