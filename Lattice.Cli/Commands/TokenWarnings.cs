using Lattice.Grains.Access;

namespace Lattice.Cli.Commands;

/// <summary>Finds permissions that are valid, but probably do not mean what the operator thinks.</summary>
internal static class TokenWarnings
{
    /// <param name="given">The options of the command.</param>
    /// <param name="result">The token after the command; null if it is unknown.</param>
    public static IEnumerable<string> Of(TokenChange given, TokenRecord? result)
    {
        foreach (Grant grant in given.Allow ?? [])
        {
            if (grant.Prefix.Contains('*', StringComparison.Ordinal))
            {
                yield return $"The grant '{grant}' permits only keys that have this '*' in them. "
                    + "A grant is a prefix, and needs no wildcard.";
            }

            if (grant.Prefix.Split(',', ';', ' ').Skip(1).Any(part => Grant.Parse(part) is not null))
            {
                yield return $"'{grant}' is one grant, for the prefix '{grant.Prefix}'. Repeat --allow for each grant.";
            }
        }

        Grant[] covered = [.. (result?.Grants ?? []).Where(grant => grant.Role <= result!.Role)];
        if (covered.Length > 0 && (given.Role is not null || given.Allow is [_, ..]))
        {
            yield return $"The role {TokensOutput.Word(result!.Role)} applies to all keys, so the token is not limited to "
                + $"{string.Join(", ", covered.Select(grant => $"'{grant}'"))}. "
                + $"To limit it, run 'lattice token update {result.Name} --role none'.";
        }
    }
}
