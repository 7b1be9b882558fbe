using Lattice.Node.Withdrawals;
using Lattice.Protocol.Requests;
using Microsoft.AspNetCore.Http.Features;

namespace Lattice.Etcd;

/// <summary>Members, access tokens and logs of the cluster.</summary>
internal interface IEtcdAdministration
{
    bool RequiresTokens { get; }

    ILoginWithdrawals Withdrawals { get; }

    /// <summary>The valid tokens.</summary>
    IEnumerable<(string Name, LatticeRole Role)> Tokens { get; }

    /// <summary>Returns the common name of the connection's verified certificate; null if it has none.</summary>
    string? CertificateOf(IFeatureCollection connection);

    /// <summary>Whether a client has presented a token of the cluster, valid or not, or a certificate that stands for one.</summary>
    bool IsToken(Credentials client);

    /// <summary>Checks a client's token, and logs a rejection.</summary>
    /// <exception cref="Grpc.Core.RpcException">It is rejected.</exception>
    Principal Authorize(Credentials client, string method, LatticeRole required, KeyCheck? keys);

    /// <summary>Counts a connection for a token or user. Returns false, and closes it, if that exceeds the share.</summary>
    bool TryClaim(IFeatureCollection connection, string owner);

    /// <summary>Counts a request of a token. Returns the reason if its quota rejects it.</summary>
    string? Admit(Credentials client, bool isLimited);

    /// <summary>Logs a rejection that is not about a token's keys.</summary>
    /// <param name="who">Null: the client is unknown.</param>
    void Deny(Credentials client, string method, string? who, string why);

    /// <summary>Notes a change in the audit trail.</summary>
    void Audit(string who, string what);

    Task<Member[]> GetMembersAsync();

    /// <summary>Transfers leadership. Returns the reason if that fails.</summary>
    Task<string?> MoveLeaderAsync(int node, string who, CancellationToken cancellation);
}

/// <summary>What a client has presented. A certificate counts only without a token.</summary>
internal readonly record struct Credentials(string? Token, string? Certificate, string Address)
{
    // The generated text would contain the token.
    public override string ToString() => Address;
}

/// <summary>Returns what a client may not do, to follow "may not"; null if it may make the request.</summary>
internal delegate string? KeyCheck(KeyRanges readable, KeyRanges writable);

/// <summary>A token or a user, with its permissions.</summary>
/// <param name="Name">"token 'NAME'" or "user 'NAME'"; empty without authentication. Leases store it as their owner.</param>
/// <param name="AuthRevision">Revision of the users on which the permissions depend; 0 for a token.</param>
internal sealed record Principal(string Name, LatticeRole Role, KeyRanges Readable, KeyRanges Writable, ulong AuthRevision = 0)
{
    public static Principal Anyone { get; } = new("", LatticeRole.Admin, KeyRanges.All, KeyRanges.All);

    /// <summary>Its part of the key space; null if it may write all keys.</summary>
    public SpaceShare? Share { get; init; }

    public string Description => Name.Length > 0 ? Name : "an etcd client";
}
