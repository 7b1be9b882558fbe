using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Upgrade;
using Lattice.Grains.Access;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.Tokens;

/// <summary>Finds withdrawals in the cluster's tokens, as this node applies them.</summary>
internal sealed class TokenWithdrawalSource(ReplicaHost host, TimeProvider time) : IWithdrawalSource
{
    private SystemValue _seen = SystemValue.None;
    private ClusterTokens _former = ClusterTokens.None;

    public IEnumerable<Withdrawal> FindNew()
    {
        SystemValue record = host.Tokens;
        if (record.Revision == _seen.Revision)
        {
            return [];
        }

        _seen = record;
        ClusterTokens tokens = TryDecode(record);
        Withdrawal[] found = [.. TokenWithdrawals.FindEnded(tokens), .. FindReplaced(tokens), .. FindChanged(tokens, record.Revision)];
        _former = tokens;
        return found;
    }

    private ClusterTokens TryDecode(SystemValue record)
    {
        try
        {
            return ClusterTokens.Decode(record.Value);
        }
        catch (CatalogFormatException)
        {
            // The token store reports it.
            return _former;
        }
    }

    /// <summary>A new secret removes the ended ones of its name. This node may never have seen the record that ended them.</summary>
    private IEnumerable<Withdrawal> FindReplaced(ClusterTokens tokens) =>
        from former in _former.Created.ExceptBy(tokens.All.Select(token => token.Hash), token => token.Hash)
        join TokenRecord successor in tokens.Created on former.Name equals successor.Name into successors
        where former.RevokedAt is null && successors.Any(successor => successor.CreatedAt >= former.CreatedAt)
        let newest = successors.MaxBy(successor => successor.CreatedAt)!
        select TokenWithdrawals.Rotation(former, newest.CreatedAt, newest);

    private IEnumerable<Withdrawal> FindChanged(ClusterTokens tokens, ulong revision)
    {
        // Version 0.6.0 may have run with this data and have narrowed any token.
        bool areChangesUnknown = _former == ClusterTokens.None && host.Level < FeatureLevels.Withdrawals;
        IEnumerable<TokenRecord> changed = areChangesUnknown ? tokens.All : FindWithOtherOptions(tokens);
        return from token in changed
            where token.RevokedAt is null
            select new Withdrawal(Withdrawal.ChangedRights, token.Hash, time.GetUtcNow())
            {
                Rights = token,
                Revision = revision,
                History = host.HistoryId,
            };
    }

    private IEnumerable<TokenRecord> FindWithOtherOptions(ClusterTokens tokens) =>
        from token in tokens.All
        join TokenRecord former in _former.All on token.Hash equals former.Hash
        where token.DescribeOptions() != former.DescribeOptions()
        select token;
}
