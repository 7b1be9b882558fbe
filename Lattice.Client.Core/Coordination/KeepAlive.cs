using Lattice.Client.Core.Groups;
using Lattice.Protocol.Threading;

namespace Lattice.Client.Core.Coordination;

/// <summary>
/// Renews a time to live, and reports its loss before the cluster can end it. The cluster counts from the execution of a renewal. This
/// class counts from the moment that it was sent, which is earlier, on the monotonic clock.
/// </summary>
internal sealed class KeepAlive : IDisposable
{
    // The rest allows for different rates of the clocks, and gives the owner time to stop.
    private const double TrustedShare = 0.9;

    private const double RenewalShare = 1.0 / 3;
    private const double RetryShare = 0.05;

    // A new leader's clock may be this much ahead of the former one's.
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _lost = new();
    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly TimeSpan _timeToLive;
    private readonly Func<CancellationToken, Task<bool>> _renew;
    private readonly ITimer _deadline;
    private readonly ITimer _renewal;
    private long _confirmed;

    /// <param name="time">The clock.</param>
    /// <param name="timeToLive">The time to live.</param>
    /// <param name="sent">Timestamp from before the first write.</param>
    /// <param name="renew">Restarts the time to live. Returns false if it has ended.</param>
    public KeepAlive(TimeProvider time, TimeSpan timeToLive, long sent, Func<CancellationToken, Task<bool>> renew)
    {
        (_time, _timeToLive, _confirmed, _renew) = (time, timeToLive, sent, renew);

        // Renewals are not part of the caller's trace.
        using AsyncFlowControl? flow = ExecutionContext.IsFlowSuppressed() ? null : ExecutionContext.SuppressFlow();
        _deadline = time.CreateTimer(_ => Dispose(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _renewal =
            time == TimeProvider.System
                ? new RenewalTimer(() => TaskWaits.Observe(UrgentCalls.Start(RenewAsync)))
                : time.CreateTimer(_ => TaskWaits.Observe(RenewAsync()), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Schedule(sent);
    }

    /// <summary>Also reads the clock, because the timer is late after a pause of the process.</summary>
    public CancellationToken Lost
    {
        get
        {
            if (Until(TrustedShare) == TimeSpan.Zero)
            {
                Dispose();
            }

            return _lost.Token;
        }
    }

    /// <summary>Time until <see cref="Lost"/> is cancelled, unless a renewal succeeds.</summary>
    public TimeSpan TimeLeft => Until(TrustedShare);

    /// <exception cref="ArgumentOutOfRangeException">The time to live cannot be kept alive.</exception>
    public static void Check(TimeSpan timeToLive)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(timeToLive, TimeSpan.FromSeconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(timeToLive, TimeSpan.FromDays(1));
    }

    /// <summary>The time to live to request from the cluster. A short one is extended, so that it outlasts <see cref="Lost"/>.</summary>
    public static TimeSpan WithSkew(TimeSpan timeToLive) =>
        TimeSpan.FromTicks(Math.Max(timeToLive.Ticks, ((timeToLive * TrustedShare) + ClockSkew).Ticks));

    /// <summary>Ends the renewals, and cancels <see cref="Lost"/>. Its callbacks run on the thread pool.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            TaskWaits.Observe(_lost.CancelAsync());
            _deadline.Dispose();
            _renewal.Dispose();
        }
    }

    private TimeSpan Until(double share) =>
        TimeSpan.FromTicks(Math.Max(0, ((_timeToLive * share) - _time.GetElapsedTime(Volatile.Read(ref _confirmed))).Ticks));

    /// <param name="confirmed">When the successful renewal was sent. Null after a failure, which does not move the deadline.</param>
    private void Schedule(long? confirmed)
    {
        lock (_gate)
        {
            if (!_lost.IsCancellationRequested)
            {
                Volatile.Write(ref _confirmed, confirmed ?? _confirmed);
                _deadline.Change(Until(TrustedShare), Timeout.InfiniteTimeSpan);
                _renewal.Change(confirmed is null ? _timeToLive * RetryShare : Until(RenewalShare), Timeout.InfiniteTimeSpan);
            }
        }
    }

    private async Task RenewAsync()
    {
        using BackgroundWork.Scope background = BackgroundWork.Enter();
        long sent = _time.GetTimestamp();
        try
        {
            if (!Lost.IsCancellationRequested && await _renew(_lost.Token).ConfigureAwait(false))
            {
                Schedule(sent);
            }
            else
            {
                Dispose();
            }
        }
        catch (LatticeException)
        {
            Schedule(null);
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            Dispose();
        }
    }
}
