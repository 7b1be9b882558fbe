namespace Lattice.Etcd;

/// <summary>Members and access tokens of the cluster.</summary>
internal interface IEtcdAdministration
{
    bool RequiresTokens { get; }

    /// <summary>The valid tokens.</summary>
    IEnumerable<(string Name, Role Role)> Users { get; }

    /// <summary>Checks a token, and logs a rejection.</summary>
    Access Authorize(string? token, Role required, string method, string address);

    Task<Member[]> GetMembersAsync();

    /// <summary>Transfers leadership. Returns the reason if that fails.</summary>
    Task<string?> MoveLeaderAsync(int node, string? token, CancellationToken cancellation);
}

internal enum Role
{
    /// <summary>No token is needed.</summary>
    None,
    Read,
    Write,
    Admin,
}

internal enum Access
{
    Granted,
    TokenMissing,
    TokenInvalid,
    RoleTooLow,
}
