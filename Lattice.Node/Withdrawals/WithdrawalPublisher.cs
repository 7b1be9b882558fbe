using Lattice.Archive.Timelines;
using Lattice.Node.Hosting;

namespace Lattice.Node.Withdrawals;

/// <summary>Unites the withdrawals of this node with those of its archive, in both directions. One call runs at a time.</summary>
internal sealed class WithdrawalPublisher(NodeWithdrawals own, ArchiveRoot root, ulong cluster, ArchivePolicy policy, TimeProvider time)
{
    private readonly WithdrawalObjects _objects = root.WithdrawalsOf(cluster);
    private volatile Publication? _last;
    private volatile string? _failure;
    private long _checkedAt;

    /// <summary>Why the archive lacks withdrawals; null if the last attempt has succeeded.</summary>
    public string? Failure => _failure;

    /// <summary>Whether the node knows withdrawals that the archive may lack.</summary>
    public bool HasNews => own.Renew() != _last?.List;

    /// <summary>Never throws. A failure is kept in <see cref="Failure"/>, and the next call tries again.</summary>
    public async Task TryPublishAsync()
    {
        try
        {
            if (HasNews || await HasTargetChangedAsync())
            {
                await PublishAsync();
            }

            _failure = null;
        }
        catch (Exception e)
        {
            // Whatever the target's SDK throws, the log is still archived.
            _failure = $"The list of revoked tokens and rotated secrets was not updated in {policy.Address}. That is repeated. {e.Message}";
        }
    }

    /// <summary>A node of an ended history may have added an object, a bucket's rule may have deleted it, or the key may be new.</summary>
    private async Task<bool> HasTargetChangedAsync()
    {
        if (_last!.KeyId != _objects.KeyId)
        {
            return true;
        }

        if (time.GetElapsedTime(_checkedAt) < policy.CleanupInterval)
        {
            return false;
        }

        long[] numbers = await _objects.ListAsync();
        _checkedAt = time.GetTimestamp();
        return numbers.LastOrDefault() != _last.Number;
    }

    private async Task PublishAsync()
    {
        _last = null;
        ArchivedWithdrawals found = await ArchivedWithdrawals.ReadAsync(root, cluster);
        var next = new Publication(own.Learn(found), found.Numbers.DefaultIfEmpty().Max() + 1, _objects.KeyId);
        await _objects.CreateAsync(next.Number, next.List.Encode());
        (_last, _checkedAt) = (next, time.GetTimestamp());
        await _objects.DeleteAsync(found.Numbers);
    }

    private sealed record Publication(WithdrawalList List, long Number, ulong KeyId);
}
