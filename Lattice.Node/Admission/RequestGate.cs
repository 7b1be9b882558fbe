using System.Runtime.CompilerServices;
using Lattice.Core.Commands;
using Lattice.Grains.Access;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Admission;

/// <summary>
/// Every read and write of a client with a token passes here, on the node that it has reached: permissions, quotas, shares, then its
/// turn. Nodes trust what other nodes forward.
/// </summary>
internal sealed class RequestGate(TokenAuthorizer authorizer, Quotas quotas, TokenLanes lanes, SessionShares sessions, TimeProvider time)
    : IRequestGate
{
    private static readonly TimeSpan WatchCheckInterval = TimeSpan.FromMilliseconds(500);

    // A client that repeats a rejected request at once would otherwise take as much of the node as before.
    private static readonly TimeSpan QuotaPause = TimeSpan.FromMilliseconds(50);

    private readonly FairShare _longPolls = new(ChangeQuery.MaxWaiting);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<(ShardReply? Reply, AccessRefusedException? Rejection)> ServeAsync(
        ClientIdentity client,
        uint group,
        bool isWrite,
        ShardRequest request,
        Func<ShardRequest, ValueTask<ShardReply>> execute
    )
    {
        ReadOnlyMemory<byte> batch = request.Payload;
        Demand demand = isWrite
            ? new Demand("IShardGrain.Write", LatticeRole.Write, token => BatchPermissions.CheckWrites(batch.Span, token))
            : new Demand("IShardGrain.Query", LatticeRole.Read, token => CheckQueries(batch, token));
        if (authorizer.Authorize(client, demand, out TokenRecord? bearer) is { } rejection)
        {
            return (null, rejection);
        }

        if (!isWrite && RequestCount.IsLongPoll(batch.Span))
        {
            if (!_longPolls.TryTake(bearer!.Name, group))
            {
                return (TokenLanes.Overloaded, null);
            }

            try
            {
                return await WatchAsync(client, demand, execute(request).AsTask()).ConfigureAwait(false);
            }
            finally
            {
                _longPolls.Release(bearer.Name, group);
            }
        }

        if (quotas.Admit(bearer!, isWrite, batch.Span, out int requests) is { } exceeded)
        {
            await Task.Delay(QuotaPause, time).ConfigureAwait(false);
            return (null, exceeded);
        }

        if (isWrite && !sessions.TryUse(bearer!.Name, group, batch.Span))
        {
            return (
                new ShardReply { Status = ShardStatus.Overloaded, Message = "The token has too many sessions. Nothing was done." },
                null
            );
        }

        ShardReply reply = await lanes.RunAsync(bearer!.Name, group, isWrite, requests, request, execute).ConfigureAwait(false);
        bool needsFilter = !isWrite && bearer.Role == LatticeRole.None && AttachmentPage.IsPermitted(batch.Span, bearer);
        return (needsFilter ? AttachmentPage.Filter(reply, bearer) : reply, null);
    }

    public AccessRefusedException? Count(TokenRecord token, bool isLimited) => quotas.Admit(token, isLimited);

    /// <summary>Counts an authorized call if it is about keys. Returns the rejection if a quota is reached.</summary>
    public AccessRefusedException? Count(TokenRecord token, Demand call) => call.Keys is null ? null : quotas.Admit(token, !call.Deletes);

    private static Violation? CheckQueries(ReadOnlyMemory<byte> batch, TokenRecord token) =>
        token.Role == LatticeRole.None && AttachmentPage.IsPermitted(batch.Span, token)
            ? null
            : BatchPermissions.CheckQueries(batch, token);

    /// <summary>The token may be revoked or lose a grant while the query waits for changes.</summary>
    private async Task<(ShardReply?, AccessRefusedException?)> WatchAsync(ClientIdentity client, Demand demand, Task<ShardReply> poll)
    {
        while (true)
        {
            await ((Task)poll).WaitAsync(WatchCheckInterval, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            bool hasEnded = poll.IsCompleted;
            if (authorizer.Authorize(client, demand, out _) is { } rejection)
            {
                TaskWaits.Observe(poll);
                return (null, rejection);
            }

            if (hasEnded)
            {
                return (await poll.ConfigureAwait(false), null);
            }
        }
    }
}
