using System.Globalization;
using Lattice.Core.Catalog;
using Lattice.Grains.Access;
using Lattice.Node.Tokens;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.LifeCycle;

/// <summary>The tokens that a restored node accepts, and what its operator has to know about them.</summary>
internal sealed class RestoredTokens
{
    private readonly TokenRecord[] _before;
    private readonly TokenRecord[] _after;
    private readonly DateTimeOffset _now;

    /// <param name="record">The cluster's tokens in the backup.</param>
    /// <param name="ofFile">The node's tokens file.</param>
    /// <param name="carried">The withdrawals of the former data and of the archives.</param>
    public RestoredTokens(SystemValue record, IReadOnlyList<TokenRecord> ofFile, WithdrawalList carried, DateTimeOffset now)
    {
        ClusterTokens ofCluster = ClusterTokens.Decode(record.Value);
        IEnumerable<TokenRecord> revokedInFile = ofCluster.FindRevokedOnlyIn(ofFile).Select(t => t with { RevokedAt = t.RevokedAt ?? now });
        Withdrawals = carried.With(TokenWithdrawals.Revocations(revokedInFile));
        _before =
        [
            .. ofFile
                .Concat(ofCluster.All)
                .GroupBy(token => token.Hash, StringComparer.Ordinal)
                .Select(same => same.Aggregate((one, other) => one.RestrictedBy(other))),
        ];
        var lineage = new TokenLineage(ofCluster, record.Revision);
        _after = [.. _before.Select(token => Withdrawals.Restrict(token, lineage))];
        _now = now;
    }

    /// <summary>The carried withdrawals, and those of the tokens file. The other nodes get them before they form a cluster.</summary>
    public WithdrawalList Withdrawals { get; }

    /// <summary>Names the tokens whose later withdrawal would be unknown; null if none is valid.</summary>
    /// <param name="hasArchivedList">Whether an archive has told the withdrawals up to its end.</param>
    public string? DescribeValid(DateTimeOffset takenAt, bool hasArchivedList)
    {
        string names = TokenNames.OfValid(_after, _now);
        bool isListComplete = hasArchivedList && !(Withdrawals.ForgottenUntil >= takenAt);
        string since = isListComplete
            ? "the end of the archive"
            : string.Create(CultureInfo.InvariantCulture, $"{takenAt.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC");
        return names.Length == 0
            ? null
            : $"These tokens are valid after the restore: {names}. It is unknown here whether one was revoked or rotated after {since}. "
                + "The node learns that from any other node that has kept its data. If there is none, revoke or rotate such a token again. "
                + TokenNames.AlsoOfEtcd;
    }

    /// <summary>Says how to get secrets in place of the withdrawn ones.</summary>
    public IEnumerable<string> DescribeMissingSecrets()
    {
        IEnumerable<TokenRecord> newest = _after.GroupBy(token => token.Name).Select(same => same.MaxBy(token => token.CreatedAt)!);
        TokenRecord[] rotated =
        [
            .. newest.Where(t => t.RevokedAt is null && Withdrawals.Find(Withdrawal.RotatedSecret, t.Hash) is not null),
        ];
        if (rotated.Length > 0)
        {
            yield return $"These tokens were rotated after the restored moment: {TokenNames.Of(rotated)}. Their former secrets "
                + "stay withdrawn, and the backup lacks the new ones. If you restore the whole cluster, run 'lattice token rotate NAME' "
                + "for each, and hand out the secret.";
        }

        if (Array.Exists(_before, IsValidAdministrator) && !Array.Exists(_after, IsValidAdministrator))
        {
            yield return "All admin tokens of the backup and of the tokens file were withdrawn. If you restore the whole cluster, "
                + "'lattice token create NAME --role admin' on this host creates one.";
        }
    }

    private bool IsValidAdministrator(TokenRecord token) => token.Role == LatticeRole.Admin && token.RefusalAt(_now) is null;
}
