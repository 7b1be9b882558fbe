namespace Lattice.Grains.Access;

/// <summary>Gives a token a new secret. The token keeps its name, permissions, quotas and leases.</summary>
/// <param name="Name">Name of the token.</param>
/// <param name="Hash">SHA-256 of the new secret, in lower-case hexadecimal digits. The caller generates the secret.</param>
/// <param name="Overlap">Time for which the former secrets stay valid, unless they expire earlier.</param>
/// <param name="ExpiresAt">Expiry of the new secret; null: it is valid for as long as the former one was.</param>
public sealed record TokenRotation(string Name, string Hash, TimeSpan Overlap, DateTimeOffset? ExpiresAt)
{
    /// <summary>Returns the entry that is rotated, which may have expired; null if the name is unknown or revoked.</summary>
    internal TokenRecord? FindFormer(IEnumerable<TokenRecord> tokens) =>
        tokens.Where(token => token.Name == Name && token.Hash != Hash && token.RevokedAt is null).MaxBy(token => token.CreatedAt);

    internal TokenRecord CreateSuccessor(TokenRecord former, DateTimeOffset now) =>
        former with
        {
            Hash = Hash,

            // The newest entry of a name counts, also if a clock was ahead.
            CreatedAt = now > former.CreatedAt ? now : former.CreatedAt.AddSeconds(1),
            ExpiresAt = ExpiresAt ?? now + (former.ExpiresAt - former.CreatedAt),
        };

    /// <summary>Returns the valid former secrets, with the time at which they end.</summary>
    internal IEnumerable<TokenRecord> Retire(IEnumerable<TokenRecord> tokens, DateTimeOffset now)
    {
        DateTimeOffset end = now + Overlap;
        return tokens
            .Where(token => token.Name == Name && token.Hash != Hash && token.RefusalAt(now) is null)
            .Select(token => token.ExpiresAt < end ? token : token with { ExpiresAt = end });
    }
}
