using Lattice.Grains.Access;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.Logging;
using Orleans.Services;

namespace Lattice.Grains;

/// <summary>Orleans addresses a grain service by the full name of this interface.</summary>
[GrainInterfaceType("lattice.operator-service")]
internal interface IOperatorService : IGrainService, IOperatorCalls;

internal sealed class OperatorService(GrainId self, Orleans.Runtime.Silo host, ILoggerFactory loggers, IOperatorCalls calls)
    : GrainService(self, host, loggers),
        IOperatorService
{
    public ValueTask<NodeTask> Snapshot(Guid id) => calls.Snapshot(id);

    public ValueTask<NodeTask> CompactLog(Guid id, long keep) => calls.CompactLog(id, keep);

    public ValueTask<NodeTask> Backup(Guid id) => calls.Backup(id);

    public ValueTask<NodeTask?> CancelTask(Guid id) => calls.CancelTask(id);

    public ValueTask<NodeMembership> Membership() => calls.Membership();

    public ValueTask<bool> PreferLeader(int node) => calls.PreferLeader(node);

    public ValueTask<bool> Register(int node, string address) => calls.Register(node, address);

    public ValueTask<bool> RaiseLevel() => calls.RaiseLevel();

    public ValueTask<string?> MoveMembership(bool toDatabase) => calls.MoveMembership(toDatabase);

    public ValueTask<IReadOnlyList<TokenRecord>?> Tokens() => calls.Tokens();

    public ValueTask<TokenUsageReport> Usage(uint[] groups) => calls.Usage(groups);

    public ValueTask TransferLeadership(uint group, int to) => calls.TransferLeadership(group, to);

    public ValueTask ChangeMembers(uint group, MembershipStep change, int node, ulong incarnation) =>
        calls.ChangeMembers(group, change, node, incarnation);

    public ValueTask Leave(string who) => calls.Leave(who);
}
