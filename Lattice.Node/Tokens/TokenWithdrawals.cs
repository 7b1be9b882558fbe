using Lattice.Grains.Access;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.Tokens;

/// <summary>What the withdrawals mean for tokens. They only ever take rights away.</summary>
internal static class TokenWithdrawals
{
    /// <summary>Returns the token without what was withdrawn; the same object if nothing was.</summary>
    /// <param name="revision">The revision of the cluster's tokens. A later one may have granted a right again.</param>
    public static TokenRecord Restrict(this WithdrawalList list, TokenRecord token, ulong revision)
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

        if (list.Find(Withdrawal.ChangedRights, token.Hash) is { Rights: { } rights } change && change.Revision > revision)
        {
            TokenRecord narrowed = token.RestrictedBy(rights);
            token = narrowed.DescribeOptions() == token.DescribeOptions() ? token : narrowed;
        }

        return token;
    }

    /// <summary>Returns the revocations and rotations that the cluster's tokens show.</summary>
    public static IEnumerable<Withdrawal> FindEnded(ClusterTokens tokens)
    {
        ILookup<string, DateTimeOffset> created = tokens.Created.ToLookup(t => t.Name, t => t.CreatedAt, StringComparer.Ordinal);
        IEnumerable<TokenRecord> former = tokens.Created.Where(token => token.CreatedAt < created[token.Name].Max());
        return Revocations(tokens.All)
            .Concat(
                from token in former.Concat(tokens.RevokedOfFiles)
                where token is { RevokedAt: null, ExpiresAt: not null }
                select new Withdrawal(Withdrawal.RotatedSecret, token.Hash, token.ExpiresAt!.Value)
            );
    }

    public static IEnumerable<Withdrawal> Revocations(IEnumerable<TokenRecord> tokens) =>
        from token in tokens
        where token.RevokedAt is not null
        select new Withdrawal(Withdrawal.RevokedToken, token.Hash, token.RevokedAt!.Value);
}
