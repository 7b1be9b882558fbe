using Lattice.Grains.Access;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.Tokens;

/// <summary>What the withdrawals mean for tokens. They only ever take rights away.</summary>
internal static class TokenWithdrawals
{
    /// <summary>Returns the token without what was withdrawn; the same object if nothing was.</summary>
    /// <param name="lineage">That of the cluster's tokens. After a change that they contain, a right may have been granted again.</param>
    public static TokenRecord Restrict(this WithdrawalList list, TokenRecord token, TokenLineage lineage)
    {
        if (token.RevokedAt is not null)
        {
            return token;
        }

        if (list.Find(Withdrawal.RevokedToken, token.Hash) is { } revocation)
        {
            return token with { RevokedAt = revocation.At };
        }

        if (list.Find(Withdrawal.RotatedSecret, token.Hash) is { } rotation && !(token.ExpiresAt <= rotation.At))
        {
            token = token with { ExpiresAt = rotation.At };
        }

        foreach (TokenRecord rights in list.FindLostRights(token, lineage))
        {
            TokenRecord narrowed = token.RestrictedBy(rights);
            token = narrowed.DescribeOptions() == token.DescribeOptions() ? token : narrowed;
        }

        return token;
    }

    /// <summary>Returns the revocations and rotations that the cluster's tokens show.</summary>
    public static IEnumerable<Withdrawal> FindEnded(ClusterTokens tokens)
    {
        Dictionary<string, TokenRecord> newest = tokens
            .Created.GroupBy(token => token.Name, StringComparer.Ordinal)
            .ToDictionary(named => named.Key, named => named.MaxBy(token => token.CreatedAt)!, StringComparer.Ordinal);
        IEnumerable<TokenRecord> former = tokens.Created.Where(token => token.CreatedAt < newest[token.Name].CreatedAt);
        return Revocations(tokens.All)
            .Concat(
                from token in former.Concat(tokens.RevokedOfFiles)
                where token is { RevokedAt: null, ExpiresAt: not null }
                select Rotation(token, token.ExpiresAt!.Value, newest.GetValueOrDefault(token.Name))
            );
    }

    public static Withdrawal Rotation(TokenRecord former, DateTimeOffset end, TokenRecord? successor) =>
        new(Withdrawal.RotatedSecret, former.Hash, end) { NextLifetime = successor?.ExpiresAt - successor?.CreatedAt };

    /// <summary>
    /// Returns a secret with the lifetime that the next one inherits. If a recovery has lost its successor, its own expiry is only the end
    /// that the rotation gave it.
    /// </summary>
    public static TokenRecord WithOwnLifetime(this WithdrawalList list, TokenRecord token) =>
        list.Find(Withdrawal.RotatedSecret, token.Hash) is { } rotation
            ? token with
            {
                ExpiresAt = token.CreatedAt + rotation.NextLifetime,
            }
            : token;

    public static IEnumerable<Withdrawal> Revocations(IEnumerable<TokenRecord> tokens) =>
        from token in tokens
        where token.RevokedAt is not null
        select new Withdrawal(Withdrawal.RevokedToken, token.Hash, token.RevokedAt!.Value);

    /// <summary>A later secret has the rights of the one that it was rotated from, but its own expiry.</summary>
    private static IEnumerable<TokenRecord> FindLostRights(this WithdrawalList list, TokenRecord token, TokenLineage lineage) =>
        from change in list.ChangesByName[token.Name]
        where !lineage.Contains(change.Revision)
        where change.Hash == token.Hash || change.Rights!.CreatedAt < token.CreatedAt
        select change.Hash == token.Hash ? change.Rights! : change.Rights! with { ExpiresAt = null };
}
