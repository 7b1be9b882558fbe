namespace Lattice.Node.Hosting;

/// <summary>The client that makes an administrative call.</summary>
/// <param name="Token">Name of its token; null if authentication is off.</param>
internal readonly record struct Caller(string? Token)
{
    /// <summary>Caller for the audit trail: the name that it states, and the name of its token.</summary>
    public string Describe(string who) => Token is null ? who : $"{who} (token '{Token}')";
}
