namespace Lattice.Grains.Access;

/// <summary>A certificate or token that expires soon or has expired.</summary>
/// <param name="Kind"><c>certificate</c>, <c>authority</c> or <c>token</c>.</param>
/// <param name="Name">Subject of the certificate, or name of the token.</param>
/// <param name="ExpiresAt">Time of expiry.</param>
[GenerateSerializer, Immutable, Alias("lattice.expiring-credential")]
public sealed record ExpiringCredential(
    [property: Id(0)] string Kind,
    [property: Id(1)] string Name,
    [property: Id(2)] DateTimeOffset ExpiresAt
);
