using Grpc.Core;
using Lattice.Etcd.Sequencing;

namespace Lattice.Etcd.Services;

/// <summary>A client's call, over gRPC or the JSON gateway.</summary>
/// <param name="Gate">Null: the call is authorized already.</param>
/// <param name="RequiresLeader">Whether the client prefers an error to waiting on a node without a leader.</param>
internal sealed record Call(Gatekeeper? Gate, string Method, Credentials Client, bool RequiresLeader, CancellationToken Cancellation)
{
    /// <summary>A call that the node's gateway has authorized.</summary>
    public static Call Authorized { get; } = new(null, "", default, false, CancellationToken.None);

    /// <summary>The caller of a call that is authorized already.</summary>
    public Principal Caller { get; init; } = Principal.Anyone;

    /// <inheritdoc cref="Gatekeeper.AuthorizeAsync"/>
    public ValueTask<Principal> DemandAsync(LatticeRole role, KeyCheck? keys = null) =>
        Gate?.AuthorizeAsync(this, role, keys) ?? new(Caller);

    /// <summary>Authorizes and executes a proposal. The sequencer checks its leases, and that the users have not changed since.</summary>
    public async Task<Reply> ProposeAsync(EtcdLayer layer, Proposal proposal, LatticeRole role, KeyCheck? keys = null)
    {
        while (true)
        {
            Principal caller = await DemandAsync(role, keys);
            (proposal.AuthRevision, proposal.Caller) = (caller.AuthRevision, LeaseAccess.CallerOf(proposal, caller));
            proposal.Share = proposal is { Operation: null, Grant: null } ? null : caller.Share;
            try
            {
                return await layer.ProposeAsync(proposal, Cancellation, caller.Name);
            }
            catch (RpcException e) when (e.Is(Errors.OldAuthRevision))
            {
                await layer.Barrier.PassAsync(Cancellation);
            }
            catch (RpcException e) when (e.Is(Errors.PermissionDenied))
            {
                throw Gate!.Reject(this, caller, "use a lease that is not its own, or has keys of others");
            }
        }
    }
}

/// <summary>Sends responses and flushes them. Waits while the client does not read.</summary>
internal delegate Task Send<in TResponse>(IEnumerable<TResponse> responses);

/// <param name="Name">The gRPC service and method.</param>
/// <param name="Role">
/// None: the client need not identify itself. Read: every token and user; the method checks the keys. Write: every user, and tokens that
/// may write some keys.
/// </param>
/// <param name="Paths">Paths in the JSON gateway, after the version.</param>
internal sealed record Route(string Name, LatticeRole Role, params string[] Paths);

/// <summary>A transport that serves methods.</summary>
internal interface IMethodTable
{
    void Unary<TRequest, TResponse>(Route route, Func<TRequest, Call, Task<TResponse>> handle)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new();

    void Streaming<TRequest, TResponse>(Route route, Func<IAsyncEnumerable<TRequest>, Send<TResponse>, Call, Task> handle)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new();
}
