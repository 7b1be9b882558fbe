namespace Lattice.Grains.Access;

/// <summary>A change of a token's permissions and quotas. A property that is null leaves that part of the token as it is.</summary>
/// <param name="Name">Name of the token.</param>
public sealed record TokenChange(string Name)
{
    /// <summary>The new role, which applies to all keys. <see cref="LatticeRole.None"/> leaves the token only its grants.</summary>
    public LatticeRole? Role { get; init; }

    /// <summary>Grants to add. Each replaces the grant of the same prefix.</summary>
    public IReadOnlyList<Grant>? Allow { get; init; }

    /// <summary>Prefixes whose grants are removed.</summary>
    public IReadOnlyList<string>? Remove { get; init; }

    /// <summary>The new limit on the size of the token's records, in bytes. 0 removes the limit.</summary>
    public long? QuotaBytes { get; init; }

    /// <summary>The new limit on the token's requests a second. 0 removes the limit.</summary>
    public long? QuotaRequests { get; init; }

    /// <summary>The new value of <see cref="TokenRecord.Certificate"/>. An empty text removes it.</summary>
    public string? Certificate { get; init; }

    internal TokenRecord ApplyTo(TokenRecord token)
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
    internal string? FindUnknownPrefix(TokenRecord token) =>
        Remove?.FirstOrDefault(prefix => token.Grants?.Any(grant => grant.Prefix == prefix) != true);
}
