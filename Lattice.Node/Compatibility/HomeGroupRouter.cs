using System.Diagnostics;
using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Hosting;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Node.Routing;

namespace Lattice.Node.Compatibility;

/// <summary>
/// Routes requests of callers that do not follow slots to other groups: clients of version 0.2.0 and earlier, and grains that call
/// <c>IShardGrain</c>. They know the shard map of the bootstrap, and send a request to the group that had the slot then, its home
/// group. This class forwards it to the groups that have the slots now. It also waits for keys that a transaction has locked.
/// </summary>
internal sealed class HomeGroupRouter(ShardRouter router, ReplicaHost host, HomeSessions sessions, TimeProvider time) : IHomeGroups
{
    ValueTask<ShardReply> IHomeGroups.WriteAsync(uint home, ShardRequest request) => WriteAsync(home, request);

    Task<ShardReply> IHomeGroups.QueryAsync(uint home, ShardRequest request) => QueryAsync(home, request);

    /// <summary>Executes a write batch.</summary>
    /// <param name="home">Home group of the keys.</param>
    /// <param name="request">The batch.</param>
    /// <param name="caller">Trace context of the caller.</param>
    public async ValueTask<ShardReply> WriteAsync(uint home, ShardRequest request, ActivityContext caller = default)
    {
        ShardReply reply = await ForwardWriteAsync(home, request, caller).ConfigureAwait(false);
        if (!Has(reply, RefusalReason.Busy))
        {
            return reply;
        }

        // Without a session, a batch can only be repeated if none of its commands was executed.
        bool hasSession = RetrySafety.IsSafe(request.Payload.Span);
        var deadline = new HomeDeadline(request, time);
        while (
            Has(reply, RefusalReason.Busy)
            && (hasSession || WriteBatchParts.ReadResults(reply.Payload).TrueForAll(r => r.Refusal != RefusalReason.None))
        )
        {
            reply = await deadline.TryPauseAsync().ConfigureAwait(false)
                ? await ForwardWriteAsync(home, request, caller).ConfigureAwait(false)
                : Locked(reply, Array.Find(WriteBatch.DecodeResults(reply.Payload), r => r.Reason == RefusalReason.Busy)!.Message);
        }

        bool isUnknown = hasSession && (reply.Status != ShardStatus.Ok || WriteBatch.IsSessionForgotten(reply.Payload));
        return isUnknown ? ShardReplies.Unknown(home, reply.Leader) : reply;
    }

    /// <summary>Executes a query batch.</summary>
    /// <inheritdoc cref="WriteAsync"/>
    public async Task<ShardReply> QueryAsync(uint home, ShardRequest request, ActivityContext caller = default)
    {
        var deadline = new HomeDeadline(request, time);
        ShardReply reply = await ForwardQueryAsync(home, request, caller).ConfigureAwait(false);
        while (reply.Status == ShardStatus.Ok && QueryBatchParts.RefusalOf(reply.Payload) == RefusalReason.Busy)
        {
            reply = await deadline.TryPauseAsync().ConfigureAwait(false)
                ? await ForwardQueryAsync(home, request, caller).ConfigureAwait(false)
                : Locked(reply, QueryBatchParts.MessageOf(reply.Payload));
        }

        return reply;
    }

    private static ShardReply Locked(ShardReply last, string cause) =>
        new()
        {
            Status = ShardStatus.Overloaded,
            Leader = last.Leader,
            Message = $"{cause} Nothing was done.",
        };

    private async ValueTask<ShardReply> ForwardWriteAsync(uint home, ShardRequest request, ActivityContext caller)
    {
        ShardReply? first = null;
        if (!host.Catalog.HasMoves)
        {
            first = await router.WriteAsync(home, request, caller).ConfigureAwait(false);
            if (!Has(first, RefusalReason.WrongGroup) || host.Level < FeatureLevels.SlotMoves)
            {
                return first;
            }
        }

        return home != SystemCatalog.Group && WriteBatchParts.Read(request.Payload) is { } batch
            ? await new HomeWrite(home, batch, request, caller, router, host, sessions, time).RunAsync(first).ConfigureAwait(false)
            : await router.WriteAsync(home, request, caller).ConfigureAwait(false);
    }

    private async Task<ShardReply> ForwardQueryAsync(uint home, ShardRequest request, ActivityContext caller)
    {
        if (!host.Catalog.HasMoves)
        {
            ShardReply first = await router.QueryAsync(home, request, caller).ConfigureAwait(false);
            if (first.Status != ShardStatus.Ok || QueryBatchParts.RefusalOf(first.Payload) != RefusalReason.WrongGroup)
            {
                return first;
            }
        }

        return home != SystemCatalog.Group
            ? await new HomeQuery(home, request, caller, router, host, time).RunAsync().ConfigureAwait(false)
            : await router.QueryAsync(home, request, caller).ConfigureAwait(false);
    }

    /// <summary>Whether a command was rejected for a reason.</summary>
    private static bool Has(ShardReply reply, RefusalReason refusal) =>
        reply.Status == ShardStatus.Ok
        && MayHave(reply.Payload.Span, refusal)
        && WriteBatchParts.ReadResults(reply.Payload).Select(result => result.Refusal).Contains(refusal);

    /// <summary>
    /// Searches for the bytes of such a rejection, so that other results need not be decoded: status, revision, reason. A value can contain
    /// them too.
    /// </summary>
    internal static bool MayHave(ReadOnlySpan<byte> results, RefusalReason refusal)
    {
        const int ReasonAt = 1 + sizeof(ulong);
        ReadOnlySpan<byte> reason = [(byte)refusal, 0];
        while (results.Length > ReasonAt && results[ReasonAt..].IndexOf(reason) is >= 0 and int start)
        {
            if (results[start] == (byte)CommandStatus.Refused)
            {
                return true;
            }

            results = results[(start + 1)..];
        }

        return false;
    }
}
