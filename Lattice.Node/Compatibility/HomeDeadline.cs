namespace Lattice.Node.Compatibility;

/// <summary>The deadline of a request that is forwarded to several groups, and repeated while its slots move.</summary>
internal sealed class HomeDeadline(ShardRequest request, TimeProvider time)
{
    // While slots move, no group serves them for some milliseconds.
    private static readonly TimeSpan MovePause = TimeSpan.FromMilliseconds(5);

    private readonly long _began = time.GetTimestamp();

    public TimeSpan Left => TimeSpan.FromMilliseconds(Math.Max(1, request.TimeoutMs)) - time.GetElapsedTime(_began);

    /// <summary>The timeout of a forwarded request.</summary>
    public int TimeoutMs => (int)Math.Max(1, Left.TotalMilliseconds);

    /// <summary>Waits before the next attempt. Returns false at once if no time would be left for it.</summary>
    public async Task<bool> TryPauseAsync()
    {
        if (Left <= MovePause)
        {
            return false;
        }

        await Task.Delay(MovePause, time).ConfigureAwait(false);
        return true;
    }
}
