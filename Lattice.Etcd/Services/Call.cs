namespace Lattice.Etcd.Services;

/// <summary>A client's call, over gRPC or the JSON gateway.</summary>
/// <param name="RequiresLeader">Whether the client prefers an error to waiting on a node without a leader.</param>
internal sealed record Call(
    IEtcdAdministration Administration,
    string Method,
    string? Token,
    string Address,
    bool RequiresLeader,
    CancellationToken Cancellation
)
{
    public void Demand(Role role)
    {
        switch (role == Role.None ? Access.Granted : Administration.Authorize(Token, role, Method, Address))
        {
            case Access.Granted:
                return;
            case Access.TokenMissing:
                throw Errors.UserEmpty;
            case Access.TokenInvalid:
                throw Errors.InvalidToken;
            default:
                throw Errors.PermissionDenied;
        }
    }
}

/// <summary>Sends responses and flushes them. Waits while the client does not read.</summary>
internal delegate Task Send<in TResponse>(IEnumerable<TResponse> responses);

/// <param name="Name">The gRPC service and method.</param>
/// <param name="Paths">Paths in the JSON gateway, after the version.</param>
internal sealed record Route(string Name, Role Role, params string[] Paths);

/// <summary>A transport that serves methods.</summary>
internal interface IMethodTable
{
    void Unary<TRequest, TResponse>(Route route, Func<TRequest, Call, Task<TResponse>> handle)
        where TRequest : class, IMessage, new()
        where TResponse : class, IMessage, new();

    void Streaming<TRequest, TResponse>(Route route, Func<IAsyncEnumerable<TRequest>, Send<TResponse>, Call, Task> handle)
        where TRequest : class, IMessage, new()
        where TResponse : class, IMessage, new();
}
