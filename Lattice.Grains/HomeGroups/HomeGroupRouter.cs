using System.Diagnostics;
using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;

namespace Lattice.Grains.HomeGroups;

/// <summary>
/// Routes requests of callers that do not follow slots to other groups: clients of version 0.2.0 and earlier, and grains that call
/// <see cref="IShardGrain"/>. They know the shard map of the bootstrap, and send a request to the group that had the slot then, its home
/// group. This class forwards it to the groups that have the slots now.
/// </summary>
public sealed class HomeGroupRouter(ShardRouter router, ReplicaHost host, HomeSessions sessions, TimeProvider time)
{
    /// <summary>Executes a write batch.</summary>
    /// <param name="home">Home group of the keys.</param>
    /// <param name="request">The batch.</param>
    /// <param name="caller">Trace context of the caller.</param>
    public async ValueTask<ShardReply> WriteAsync(uint home, ShardRequest request, ActivityContext caller = default)
    {
        ShardReply? first = null;
        if (!host.Catalog.HasMoves)
        {
            first = await router.WriteAsync(home, request, caller).ConfigureAwait(false);
            if (first.Status != ShardStatus.Ok || !HaveMoved(first.Payload))
            {
                return first;
            }
        }

        return home != SystemCatalog.Group && WriteBatchParts.Read(request.Payload) is { } batch
            ? await new HomeWrite(home, batch, request, caller, router, host, sessions, time).RunAsync(first).ConfigureAwait(false)
            : await router.WriteAsync(home, request, caller).ConfigureAwait(false);
    }

    /// <summary>Executes a query batch.</summary>
    /// <inheritdoc cref="WriteAsync"/>
    public async Task<ShardReply> QueryAsync(uint home, ShardRequest request, ActivityContext caller = default)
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

    /// <summary>Whether this node learns from the results that slots have moved.</summary>
    private bool HaveMoved(ReadOnlyMemory<byte> results) =>
        MayHaveWrongGroup(results.Span)
        && WriteBatchParts.ReadResults(results).Exists(result => result.Refusal == RefusalReason.WrongGroup)
        && host.Level >= FeatureLevels.SlotMoves;

    /// <summary>
    /// Searches for the bytes of such a rejection, so that other results need not be decoded: status, revision, reason. A value can contain
    /// them too.
    /// </summary>
    internal static bool MayHaveWrongGroup(ReadOnlySpan<byte> results)
    {
        const int ReasonAt = 1 + sizeof(ulong);
        ReadOnlySpan<byte> reason = [(byte)RefusalReason.WrongGroup, 0];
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
