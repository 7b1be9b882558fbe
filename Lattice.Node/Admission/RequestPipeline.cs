using System.Buffers.Binary;
using Lattice.Grains.Access;
using Lattice.Node.Calls;
using Lattice.Node.Routing;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Streams;

namespace Lattice.Node.Admission;

/// <summary>The sender of a request.</summary>
/// <param name="Left">Is cancelled when it can no longer get a reply.</param>
internal sealed record Requester(ClientIdentity Identity, CancellationToken Left = default);

/// <summary>
/// Takes a client's request to its reply: authorizes it, admits it within the token's quotas, and passes it to its group or its
/// handler. Every request is authorized again, so that a revoked token is rejected immediately.
/// </summary>
/// <param name="erasures">Null for the client that erases.</param>
/// <param name="authorizer">Null: clients need no token.</param>
/// <param name="gate">Null: clients need no token.</param>
internal sealed class RequestPipeline(
    ShardRouter router,
    CallDispatcher calls,
    TopologySource topology,
    PageAdmission pages,
    IErasureGate? erasures,
    TokenAuthorizer? authorizer = null,
    RequestGate? gate = null
)
{
    /// <summary>False for the node's own reads, which would show as load of clients.</summary>
    public bool CountsReads { get; init; } = true;

    /// <summary>The history that a greeting names at present.</summary>
    public ulong HistoryId => topology.HistoryId;

    /// <summary>Answers the first request of a connection, with the topology or a rejection.</summary>
    /// <param name="bearer">The client's token; null if it is unknown, or if clients need none.</param>
    public ReplyFrame Greet(Requester client, RequestFrame greeting, out TokenRecord? bearer)
    {
        if (client.Identity.Refusal is { } refusal)
        {
            bearer = null;
            return Rejected(greeting, new AccessRefusedException(AccessRefusal.TokenMissing, refusal));
        }

        return Authorize(client, new Demand("Greeting", LatticeRole.None), out bearer) is { } rejection
            ? Rejected(greeting, rejection)
            : Topology(greeting, bearer);
    }

    public ValueTask<ReplyFrame> ServeAsync(Requester client, RequestFrame request) =>
        request.Kind switch
        {
            RequestKind.Call => ServeCallAsync(client, request),
            RequestKind.Topology => ServeTopologyAsync(client, request),
            _ => ServeBatchAsync(client, request),
        };

    private static ReplyFrame Malformed(RequestFrame request, string message) =>
        new(request.Id, new ShardReply { Status = ShardStatus.Malformed, Message = message });

    private static ReplyFrame Rejected(RequestFrame request, AccessRefusedException rejection)
    {
        var reply = new ShardReply
        {
            Status = ShardStatus.Unavailable,
            Message = rejection.Message,
            Payload = RejectedRequests.Encode(rejection.Requests),
        };
        return new ReplyFrame(request.Id, reply, rejection.Refusal);
    }

    private async ValueTask<ReplyFrame> ServeBatchAsync(Requester client, RequestFrame request)
    {
        if (
            erasures is { IsOpen: false }
            && await erasures.WaitAsync(TimeSpan.FromMilliseconds(request.TimeoutMs)).ConfigureAwait(false) is { } obstacle
        )
        {
            return new ReplyFrame(request.Id, new ShardReply { Status = ShardStatus.Overloaded, Message = obstacle });
        }

        var batch = new ShardRequest
        {
            Payload = request.Payload,
            Consistency = request.Kind == RequestKind.LocalQuery ? ReadConsistency.Local : ReadConsistency.Linearizable,
            TimeoutMs = request.TimeoutMs,
        };
        if (gate is null)
        {
            return new ReplyFrame(request.Id, await RouteAsync(client, request, batch).ConfigureAwait(false));
        }

        (ShardReply? reply, AccessRefusedException? rejection) = await AdmitAsync(gate, client, request, batch).ConfigureAwait(false);
        return reply is null ? Rejected(request, rejection!) : new ReplyFrame(request.Id, reply);
    }

    // A method of its own, so that a request without a token allocates no closure.
    private ValueTask<(ShardReply?, AccessRefusedException?)> AdmitAsync(
        RequestGate through,
        Requester client,
        RequestFrame request,
        ShardRequest batch
    ) =>
        through.ServeAsync(client.Identity, request.Group, request.Kind == RequestKind.Write, batch, admitted =>
            RouteAsync(client, request, admitted)
        );

    private ValueTask<ShardReply> RouteAsync(Requester client, RequestFrame request, ShardRequest batch) =>
        request.Kind != RequestKind.Write && PageQuery.Is(batch.Payload.Span)
            ? RoutePageAsync(client, request, batch)
            : SendAsync(client, request, batch);

    private async ValueTask<ShardReply> RoutePageAsync(Requester client, RequestFrame request, ShardRequest page)
    {
        ShardReply reply = await pages.ReadAsync(page, admitted => SendAsync(client, request, admitted), client.Left).ConfigureAwait(false);
        return reply.Status == ShardStatus.Ok && page.Payload.Span[^1] == PageQuery.EndsOnly
            ? new ShardReply
            {
                Status = ShardStatus.Ok,
                Payload = PageQuery.EndsOf(reply.Payload),
                Leader = reply.Leader,
            }
            : reply;
    }

    private ValueTask<ShardReply> SendAsync(Requester client, RequestFrame request, ShardRequest batch) =>
        request.Kind == RequestKind.Write
            ? router.WriteAsync(request.Group, batch, request.Caller, () => IsAdministrator(client))
            : new(router.QueryAsync(request.Group, batch, request.Caller, CountsReads));

    private async ValueTask<ReplyFrame> ServeTopologyAsync(Requester client, RequestFrame request)
    {
        if (Authorize(client, new Demand("INodeGrain.Topology", LatticeRole.None), out TokenRecord? bearer) is { } rejection)
        {
            return Rejected(request, rejection);
        }

        if (request.Payload.Length != sizeof(ulong))
        {
            return Malformed(request, $"A request for the topology needs a payload of 8 bytes, but has {request.Payload.Length}.");
        }

        ulong knownMap = BinaryPrimitives.ReadUInt64LittleEndian(request.Payload.Span);
        var timeout = TimeSpan.FromMilliseconds(request.TimeoutMs);
        await topology.WaitForOtherMapAsync(knownMap, timeout).ConfigureAwait(false);
        return Topology(request, bearer);
    }

    private ReplyFrame Topology(RequestFrame request, TokenRecord? bearer)
    {
        OwnerTag owner = bearer is null ? default : Permissions.Of(bearer).Owner;
        var reply = new ShardReply { Status = ShardStatus.Ok, Payload = topology.Greeting(owner) };
        return new ReplyFrame(request.Id, reply);
    }

    private async ValueTask<ReplyFrame> ServeCallAsync(Requester client, RequestFrame request)
    {
        CallRequest call;
        try
        {
            call = CallRequest.Decode(request.Payload);
        }
        catch (InvalidDataException e)
        {
            return Malformed(request, e.Message);
        }

        Demand demand = CallDemands.Of(call, calls.RoleOf(call.Name));
        AccessRefusedException? rejection = Authorize(client, demand, out TokenRecord? bearer) ?? gate?.Count(bearer!, demand);
        if (rejection is not null)
        {
            return Rejected(request, rejection);
        }

        return new ReplyFrame(request.Id, await calls.InvokeAsync(call, bearer, request.Caller).ConfigureAwait(false));
    }

    private bool IsAdministrator(Requester client) =>
        Authorize(client, new Demand("the barrier of a backup", LatticeRole.Admin), out _) is null;

    private AccessRefusedException? Authorize(Requester client, Demand demand, out TokenRecord? bearer)
    {
        bearer = null;
        return authorizer?.Authorize(client.Identity, demand, out bearer);
    }
}
