using Lattice.Embedded.Hosting;

namespace Lattice.Silo.Hosting;

/// <summary>
/// Decides whether a node restarts within its process. It does after a fatal error of Orleans, usually because the other nodes
/// declared the silo dead while it was paused or disconnected. That cause is over by then, and not every node has a service
/// manager. After its first restart, the node also retries failed starts. So does a diverged node that waits for a majority.
/// </summary>
internal sealed class SiloRestartPolicy(TimeProvider time) : IRestartPolicy
{
    /// <summary>
    /// Maximum number of silo failures within <see cref="Window"/> that lead to a restart. After more, the process exits.
    /// </summary>
    public const int Limit = 5;

    /// <summary>Time during which a failure counts.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(30);

    private readonly Queue<long> _failures = new();
    private volatile bool _isPlanned;
    private bool _hasRestarted;
    private bool _retriesRebuild;

    /// <summary>Whether the node restarts after it has stopped.</summary>
    public bool IsPlanned => _isPlanned;

    /// <summary>Delay before the next start: zero after a silo failure, with exponential backoff while starts fail.</summary>
    public TimeSpan Pause { get; private set; }

    /// <summary>Plans a restart after a silo failure, unless there were too many.</summary>
    public bool TryPlan()
    {
        while (_failures.TryPeek(out long oldest) && time.GetElapsedTime(oldest) > Window)
        {
            _failures.Dequeue();
        }

        _failures.Enqueue(time.GetTimestamp());
        return _isPlanned = _failures.Count <= Limit;
    }

    /// <summary>Lets a start that the divergence has prevented be repeated after a pause.</summary>
    public void RetryRebuild() => _retriesRebuild = true;

    /// <summary>Cancels the restart, because a component did not stop. The process exits instead.</summary>
    public void GiveUp() => _isPlanned = _hasRestarted = false;

    /// <summary>Whether the node restarts after <see cref="Pause"/>, given the exit code of its last run.</summary>
    public bool ShouldRestartAfter(int exitCode)
    {
        if (_isPlanned)
        {
            (_isPlanned, _hasRestarted, Pause) = (false, true, TimeSpan.Zero);
            return true;
        }

        Pause = Pause == TimeSpan.Zero ? FirstPause : TimeSpan.FromTicks(Math.Min(2 * Pause.Ticks, LongestPause.Ticks));
        return Interlocked.Exchange(ref _retriesRebuild, false) || (_hasRestarted && exitCode == ExitCodes.CannotStart);
    }
}
