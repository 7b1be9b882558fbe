using System.Diagnostics.CodeAnalysis;
using Grpc.Core;
using Lattice.Core.Commands;
using Lattice.Etcd.Mvcc;
using Lattice.Node.Withdrawals;

namespace Lattice.Etcd.Services;

/// <summary>Authorizes the calls of the endpoint, by a token of the cluster or as one of etcd's users.</summary>
internal sealed class Gatekeeper(EtcdLayer layer, IEtcdAdministration administration)
{
    private static readonly TimeSpan RecheckTimeout = TimeSpan.FromSeconds(1);

    public IEtcdAdministration Administration => administration;

    /// <summary>Whether clients have to identify themselves. In a cluster with tokens, users need not be enabled.</summary>
    public bool IsOn(Users users) => administration.RequiresTokens || users.State.Enabled;

    /// <summary>Returns the caller, or logs why it is rejected.</summary>
    /// <exception cref="RpcException">It is rejected.</exception>
    public async ValueTask<Principal> AuthorizeAsync(Call call, LatticeRole role, KeyCheck? keys)
    {
        Credentials client = call.Client;
        bool mayBeUser = client.Token is null ? client.Certificate is not null : Users.IsSession(client.Token);
        if (administration.RequiresTokens && (!mayBeUser || administration.IsToken(client)))
        {
            return administration.Authorize(client, call.Method, role, keys);
        }

        if (layer.Space.Users is null)
        {
            // A snapshot has to be possible without a majority.
            await (role == LatticeRole.Admin ? layer.CatchUpAsync(call.Cancellation) : layer.Barrier.PassAsync(call.Cancellation));
        }

        WithdrawalList withdrawals = administration.Withdrawals.Known;
        if (Identify(client, withdrawals) is { } known && IsPermitted(known, role, keys, out _))
        {
            return known;
        }

        // Another node may just have acknowledged a new user or permission. So this node catches up before it rejects the call.
        await layer.Barrier.TryPassAsync(RecheckTimeout, call.Cancellation);
        Principal user = Identify(client, withdrawals) ?? throw RejectUnknown(call);
        if (!IsPermitted(user, role, keys, out string? deniedAction))
        {
            throw Reject(call, user, deniedAction);
        }

        return user;
    }

    public RpcException Reject(Call call, Principal caller, string action)
    {
        administration.Deny(call.Client, call.Method, caller.Name, $"the {caller.Name} may not {new Violation(action).ActionWithoutKeys}");
        return Errors.PermissionDenied;
    }

    /// <param name="deniedAction">What the user may not do, to follow "may not".</param>
    private static bool IsPermitted(Principal user, LatticeRole role, KeyCheck? keys, [NotNullWhen(false)] out string? deniedAction)
    {
        if (user.Role < role)
        {
            deniedAction = "administrate";
            return false;
        }

        deniedAction = keys?.Invoke(user.Readable, user.Writable);
        return deniedAction is null;
    }

    /// <summary>Returns the user whose session or certificate the client has; null if there is none.</summary>
    private Principal? Identify(Credentials client, WithdrawalList withdrawals)
    {
        Users users = layer.Space.Users?.Without(withdrawals) ?? throw Errors.Timeout;
        return IsOn(users) ? users.Identify(client) : users.Anyone;
    }

    private RpcException RejectUnknown(Call call)
    {
        (RpcException error, string why) = call.Client switch
        {
            { Token: not null } => (Errors.InvalidToken, "its session is unknown or has ended"),
            { Certificate: not null } => (
                administration.RequiresTokens ? Errors.UserEmpty : Errors.PermissionDenied,
                "no token and no user has the name of its certificate"
            ),
            _ => (Errors.UserEmpty, "the call has no token"),
        };
        administration.Deny(call.Client, call.Method, who: null, why);
        return error;
    }
}
