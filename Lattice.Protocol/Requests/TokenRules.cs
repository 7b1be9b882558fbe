using Lattice.Grains.Access;

namespace Lattice.Protocol.Requests;

/// <summary>Checks a new or changed token, for the cluster and for a tokens file.</summary>
internal static class TokenRules
{
    /// <summary>Returns why the token is rejected; null if it is valid.</summary>
    /// <param name="token">The token.</param>
    /// <param name="present">The existing tokens, which may include its former version.</param>
    /// <param name="now">The time.</param>
    public static string? Check(TokenRecord token, IEnumerable<TokenRecord> present, DateTimeOffset now)
    {
        TokenRecord[] valid = [.. present.Where(other => other.RefusalAt(now) is null)];

        // After a rotation, an existing token shares its name with its former secret.
        bool exists = valid.Any(other => other.Hash == token.Hash && other.Name == token.Name);
        TokenRecord[] others = [.. valid.Where(other => exists ? other.Name != token.Name : other.Hash != token.Hash)];
        string? problem =
            !TokenRecord.IsName(token.Name) ? "a name has 1 to 64 letters, digits, '-', '_' and '.'"
            : !TokenRecord.IsHash(token.Hash) ? "its hash must have 64 hexadecimal digits"
            : token is { Role: LatticeRole.None, Grants: not { Count: > 0 } } ? "it needs a role or a grant"
            : token.FindProblem();
        return problem is not null ? $"The token '{token.Name}' is not valid: {problem}. Nothing was changed."
            : others.Any(other => other.Name == token.Name)
                ? $"The token '{token.Name}' already exists. Choose another name, or give it a new secret with "
                    + $"'lattice token rotate {token.Name}'. Nothing was changed."
            : others.FirstOrDefault(other => token.Certificate is not null && other.Certificate == token.Certificate) is { } holder
                ? $"The certificate '{token.Certificate}' already stands for the token '{holder.Name}'. Nothing was changed."
            : others.FirstOrDefault(other => OwnerTag.Of(other.Name) == OwnerTag.Of(token.Name)) is { } twin
                ? $"The tokens '{token.Name}' and '{twin.Name}' would share their leases, because their names have the same hash. "
                    + "Choose another name. Nothing was changed."
            : null;
    }

    /// <summary>Returns why the new secret of a rotation is rejected; null if it is valid.</summary>
    public static string? CheckSuccessor(TokenRecord successor, IEnumerable<TokenRecord> present, DateTimeOffset now) =>
        Check(successor, present.Where(other => other.Name != successor.Name), now);

    /// <summary>Applies a change.</summary>
    /// <returns>The changed token, or why the change is rejected.</returns>
    public static (TokenRecord Token, string? Rejection) Apply(
        TokenChange change,
        TokenRecord token,
        IEnumerable<TokenRecord> present,
        DateTimeOffset now
    ) =>
        change.FindUnknownPrefix(token) is { } prefix
            ? (token, $"The token '{token.Name}' has no grant for '{prefix}'; 'lattice token list' shows its grants. Nothing was changed.")
            : (change.ApplyTo(token), Check(change.ApplyTo(token), present, now));
}
