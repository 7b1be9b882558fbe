namespace Lattice.Core.Replication;

/// <summary>
/// Remembers the commit index of a few seconds ago. A replica that has not applied it yet lags, even by a few entries. Newer
/// entries may still be in progress.
/// </summary>
internal sealed class CommitHistory(TimeProvider time)
{
    // Nodes respond to a status request within a second of each other.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    private long _observedAt = time.GetTimestamp();
    private ulong _observed;

    /// <summary>Commit index of 3 to 6 seconds ago; 0: unknown yet.</summary>
    public ulong Earlier { get; private set; }

    /// <summary>Records a commit index that all replicas have reached.</summary>
    public void Settle(ulong commit) => Earlier = _observed = commit;

    /// <summary>Records the commit index; called at every tick.</summary>
    public void Observe(ulong commit)
    {
        long now = time.GetTimestamp();
        if (time.GetElapsedTime(_observedAt, now) >= Interval)
        {
            (Earlier, _observed, _observedAt) = (_observed, commit, now);
        }
    }
}
