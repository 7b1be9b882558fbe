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
}

/// <summary>A node rejected a call, which had no effect. The message gives the reason and the remedy.</summary>
[GenerateSerializer, Alias("lattice.access-refused")]
public sealed class AccessRefusedException(AccessRefusal refusal, string message) : Exception(message)
{
    /// <summary>The reason.</summary>
    [Id(0)]
    public AccessRefusal Refusal { get; } = refusal;
}
