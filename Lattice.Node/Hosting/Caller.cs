using Lattice.Grains.Access;

namespace Lattice.Node.Hosting;

/// <summary>The client that makes an administrative call.</summary>
/// <param name="Bearer">Its token; null if authentication is off.</param>
internal readonly record struct Caller(TokenRecord? Bearer)
{
    public string? Token => Bearer?.Name;

    /// <summary>Whether the token has no role, so that it may not learn about other tokens.</summary>
    public bool HasOnlyGrants => Bearer?.Role == LatticeRole.None;

    /// <summary>Caller for the audit trail: the name that it states, and the name of its token.</summary>
    public string Describe(string who) => Token is null ? who : $"{who} (token '{Token}')";
}
