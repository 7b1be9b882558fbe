using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Threading;
using Lattice.Grains.Access;
using Lattice.Node.Hosting;
using Lattice.Node.Routing;
using Lattice.Node.Withdrawals;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Tokens;

/// <summary>
/// Writes the withdrawals that a recovery has carried over into the cluster's tokens. This node obeys them anyway. The record brings them
/// to backups, standbys and nodes of version 0.6.0.
/// </summary>
internal sealed partial class WithdrawalRecorder(
    ReplicaHost host,
    NodeWithdrawals withdrawals,
    INodeCredentials credentials,
    SystemRecordStore records,
    BackgroundTimeProvider time,
    ILogger<WithdrawalRecorder> logger
) : PeriodicService(Interval, time, logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(2);

    private readonly TimeProvider _time = time;

    // The tokens of the node when the record last lacked nothing. They are another object after any change of record, file or list.
    private volatile IReadOnlyCollection<TokenRecord>? _checked;

    /// <summary>Precedes every other change of the tokens, because a narrowing applies until the record contains it.</summary>
    public async Task RecordAsync()
    {
        if (credentials.Tokens is not { } known || known == _checked || host.LeaderOf(SystemCatalog.Group) == 0)
        {
            return;
        }

        SystemValue record = host.Tokens;
        ClusterTokens stored = ClusterTokens.Decode(record.Value);
        var lineage = new TokenLineage(stored, record.Revision);
        WithdrawalList list = withdrawals.Current;
        TokenRecord[] withdrawn = [.. FindUnrecorded(list, stored, lineage, known)];
        ulong[] carried = [.. list.FindLostRevisions(lineage)];
        if ((withdrawn.Length == 0 && carried.Length == 0) || stored.WithRestricted(withdrawn, _time.GetUtcNow()) is not { } changed)
        {
            _checked = known;
            return;
        }

        // After a conflict, the next call decides anew: the newer record may have granted a right again.
        byte[] value = lineage.EncodeNext(changed, carried);
        SystemWrite write = await records.WriteAsync(SystemValue.TokensKey, record.Revision, value, WriteTimeout);
        if (write.Outcome == SystemWriteOutcome.Done && withdrawn.Length > 0)
        {
            LogRecorded(TokenNames.Of(withdrawn));
        }
    }

    /// <inheritdoc/>
    protected override Task RunOnceAsync(CancellationToken stopping) => RecordAsync();

    private IEnumerable<TokenRecord> FindUnrecorded(
        WithdrawalList list,
        ClusterTokens stored,
        TokenLineage lineage,
        IEnumerable<TokenRecord> known
    )
    {
        IEnumerable<TokenRecord> ofCluster =
            from token in stored.All
            let restricted = list.Restrict(token, lineage)
            where !ReferenceEquals(restricted, token)
            select restricted;
        IEnumerable<TokenRecord> ofFile = known.ExceptBy(stored.All.Select(token => token.Hash), token => token.Hash).Where(IsEnded);
        return ofCluster.Concat(ofFile);

        // The record does not keep a revoked token of a file beyond its expiry.
        bool IsEnded(TokenRecord token) =>
            token.RevokedAt is null
                ? list.Find(Withdrawal.RotatedSecret, token.Hash) is not null
                : list.Find(Withdrawal.RevokedToken, token.Hash) is not null && !(token.ExpiresAt <= _time.GetUtcNow());
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Revocations, rotations or changes of these tokens were carried over from before a recovery: {Names}"
    )]
    private partial void LogRecorded(string names);
}
