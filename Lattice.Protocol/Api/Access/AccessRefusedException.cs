namespace Lattice.Grains.Access;

/// <summary>Reason why a node rejected a call.</summary>
public enum AccessRefusal
{
    /// <summary>The call carried no token.</summary>
    TokenMissing = 0,

    /// <summary>The node does not know the token.</summary>
    TokenUnknown = 1,

    /// <summary>The token is revoked.</summary>
    TokenRevoked = 2,

    /// <summary>The token has expired.</summary>
    TokenExpired = 3,

    /// <summary>The role of the token does not permit the call.</summary>
    RoleTooLow = 4,

    /// <summary>No grant of the token covers a key or a range, or a lease or transaction belongs to another token.</summary>
    OutsideGrant = 5,

    /// <summary>The records of the token have reached its quota of bytes.</summary>
    BytesQuota = 6,

    /// <summary>The token has reached its quota of requests in a second.</summary>
    RequestQuota = 7,
}

/// <summary>A node rejected a call, which had no effect. The message gives the reason and the remedy.</summary>
[GenerateSerializer, Alias("lattice.access-refused")]
public sealed class AccessRefusedException(AccessRefusal refusal, string message) : Exception(message)
{
    /// <summary>The reason.</summary>
    [Id(0)]
    public AccessRefusal Refusal { get; } = refusal;

    /// <summary>Numbers of the requests in a batch that are rejected; null: all. The others can be sent again.</summary>
    [field: NonSerialized]
    internal int[]? Requests { get; init; }
}
