namespace Lattice.Core.Maintenance;

/// <summary>
/// Limits the share of time in which a node writes snapshot files by itself. Their size is no measure of their cost: a state that
/// compresses well has small files, but each of them reads every record.
/// </summary>
internal sealed class SnapshotPacer
{
    private const int PausePerDuration = 20;

    private static readonly TimeSpan LongestWithoutPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongestPause = TimeSpan.FromHours(6);

    private TimeSpan _pause;
    private bool _isRequested;

    /// <summary>Requests a file. The request outlasts a pause, since no further checkpoint may follow.</summary>
    public void Request() => _isRequested = true;

    /// <summary>Takes the request, if there is one and the pause is over.</summary>
    /// <param name="elapsed">Time since the last call.</param>
    public bool TryTake(TimeSpan elapsed)
    {
        _pause -= elapsed;
        bool isTaken = _isRequested && _pause <= TimeSpan.Zero;
        _isRequested &= !isTaken;
        return isTaken;
    }

    /// <summary>Begins the pause after a file that took this long.</summary>
    public void Written(TimeSpan took) =>
        _pause = took <= LongestWithoutPause ? TimeSpan.Zero : new TimeSpan(Math.Min(PausePerDuration * took.Ticks, LongestPause.Ticks));
}
