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

        if (list.FindOfToken(Withdrawal.RevokedToken, token.Hash).MinBy(entry => entry.At) is { } revocation)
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

    /// <summary>Returns the entry by which a new secret shares what is withdrawn from its token in any history.</summary>
    public static Withdrawal Link(this WithdrawalList list, TokenRecord successor, TokenRecord former) =>
        new(Withdrawal.LaterSecret, successor.Hash, successor.CreatedAt) { Origin = list.OriginOf(former.Hash) };

    /// <summary>Returns the revisions of the changes that the cluster's tokens do not contain.</summary>
    public static IEnumerable<ulong> FindLostRevisions(this WithdrawalList list, TokenLineage lineage) =>
        from entry in list.Entries
        where entry.Kind == Withdrawal.ChangedRights && !lineage.Contains(entry.Revision)
        select entry.Revision;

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

    /// <summary>The secrets of a token share its rights, but each has its own expiry.</summary>
    private static IEnumerable<TokenRecord> FindLostRights(this WithdrawalList list, TokenRecord token, TokenLineage lineage) =>
        from change in list.FindOfToken(Withdrawal.ChangedRights, token.Hash)
        where change.Rights is not null && !lineage.Contains(change.Revision)
        select change.Hash == token.Hash ? change.Rights! : change.Rights! with { ExpiresAt = null };
}
