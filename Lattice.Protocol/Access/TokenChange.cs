namespace Lattice.Grains.Access;

/// <summary>A change of a token's permissions and quotas. Null keeps a value; 0 or an empty text removes it.</summary>
/// <param name="Name">Name of the token.</param>
internal sealed record TokenChange(string Name)
{
    public LatticeRole? Role { get; init; }

    /// <summary>Grants to add. Each replaces the grant of the same prefix.</summary>
    public IReadOnlyList<Grant>? Allow { get; init; }

    /// <summary>Prefixes whose grants are removed.</summary>
    public IReadOnlyList<string>? Remove { get; init; }

    public long? QuotaBytes { get; init; }

    public long? QuotaRequests { get; init; }

    public string? Certificate { get; init; }

    public TokenRecord ApplyTo(TokenRecord token)
    {
        Grant[] grants =
        [
            .. (token.Grants ?? [])
                .Where(grant => Remove?.Contains(grant.Prefix) != true)
                .Concat(Allow ?? [])
                .GroupBy(grant => grant?.Prefix, StringComparer.Ordinal)
                .Select(same => same.Last()),
        ];
        return token with
        {
            Role = Role ?? token.Role,
            Grants = grants.Length > 0 ? grants : null,
            QuotaBytes = QuotaBytes == 0 ? null : QuotaBytes ?? token.QuotaBytes,
            QuotaRequests = QuotaRequests == 0 ? null : QuotaRequests ?? token.QuotaRequests,
            Certificate = Certificate is "" ? null : Certificate ?? token.Certificate,
        };
    }

    /// <summary>Returns a prefix to remove for which the token has no grant; null if there is none.</summary>
    public string? FindUnknownPrefix(TokenRecord token) =>
        Remove?.FirstOrDefault(prefix => token.Grants?.Any(grant => grant.Prefix == prefix) != true);
}
