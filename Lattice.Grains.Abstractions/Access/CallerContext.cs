namespace Lattice.Grains.Abstractions.Access;

/// <summary>The caller's identity in Orleans' <see cref="RequestContext"/>.</summary>
internal static class CallerContext
{
    /// <summary>Key of the token that a client sends. The gateway checks and removes it.</summary>
    public const string Token = "lattice-token";
}
