namespace Lattice.Protocol.Requests;

/// <summary>
/// Divides a bounded resource among tokens. Each may have nine times as much as is still free. So one alone gets nine tenths, and
/// something is left for the next however many are greedy. Thread-safe.
/// </summary>
/// <param name="limit">Size of the resource, or of each of its parts.</param>
internal sealed class FairShare(long limit)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Token, uint Part), long> _held = [];
    private readonly Dictionary<uint, long> _totals = [];

    /// <summary>Whether a token has more than its share.</summary>
    public static bool IsExceeded(long own, long total, long limit) => own > 9 * (limit - total);

    /// <summary>Takes one unit unless that exceeds the token's share. The owner of the resource checks its limit.</summary>
    /// <param name="token">Name of the token.</param>
    /// <param name="part">The group, for a resource that each group has.</param>
    public bool TryTake(string token, uint part = 0)
    {
        lock (_gate)
        {
            if (IsExceeded(_held.GetValueOrDefault((token, part)) + 1, _totals.GetValueOrDefault(part) + 1, limit))
            {
                return false;
            }

            Count(token, part, 1);
            return true;
        }
    }

    public void Release(string token, uint part = 0)
    {
        lock (_gate)
        {
            Count(token, part, -1);
        }
    }

    private void Count(string token, uint part, int change)
    {
        _held.AddOrRemove((token, part), change);
        _totals.AddOrRemove(part, change);
    }
}
