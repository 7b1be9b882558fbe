namespace Lattice.Node.Hosting;

/// <summary>The client that makes an administrative call.</summary>
/// <param name="Token">Name of its token; null if authentication is off.</param>
/// <param name="HasOnlyGrants">Whether the token has no role, so that it may not learn about other tokens.</param>
internal readonly record struct Caller(string? Token, bool HasOnlyGrants = false)
{
    /// <summary>Caller for the audit trail: the name that it states, and the name of its token.</summary>
    public string Describe(string who) => Token is null ? who : $"{who} (token '{Token}')";
}
