using Lattice.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Layouts;

/// <summary>
/// Repeats a step while the silo is active. The start of the silo does not wait for it, because a node in the same process accepts clients
/// only from then on.
/// </summary>
/// <param name="subject">Names the work in the log.</param>
/// <param name="time">Measures the pauses.</param>
/// <param name="logger">Gets the first of each series of failures.</param>
internal abstract partial class Upkeep(string subject, TimeProvider time, ILogger logger)
    : ILifecycleParticipant<ISiloLifecycle>,
        IDisposable
{
    /// <summary>Orleans has started its stream providers at this stage, and stops them after it.</summary>
    protected const int Stage = ServiceLifecycleStage.Active + 1;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    // An announcement expires by itself, so a stop need not wait long for the cluster.
    private static readonly TimeSpan WithdrawalTimeout = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new();
    private Task? _running;
    private bool _hasFailed;

    public TimeProvider Time => time;

    protected virtual int StartStage => Stage;

    public virtual void Participate(ISiloLifecycle observer)
    {
        observer.Subscribe(subject, StartStage, Start, StopAsync);

        // At this stage of a stop, the grains have written their states.
        observer.Subscribe(subject, ServiceLifecycleStage.RuntimeStorageServices, _ => Task.CompletedTask, TryWithdrawAsync);
    }

    /// <summary>A host may be disposed of without a stop.</summary>
    public void Dispose() => _stop.Cancel();

    /// <returns>The pause before the next step.</returns>
    protected abstract Task<TimeSpan> StepAsync(CancellationToken cancellation);

    protected virtual Task WithdrawAsync(CancellationToken cancellation) => Task.CompletedTask;

    private Task Start(CancellationToken cancellation)
    {
        _running = Task.Run(() => Repeat.WithPausesAsync(TryStepAsync, time, _stop.Token), CancellationToken.None);
        return Task.CompletedTask;
    }

    private async Task<TimeSpan> TryStepAsync(CancellationToken stop)
    {
        try
        {
            TimeSpan pause = await StepAsync(stop).ConfigureAwait(false);
            _hasFailed = false;
            return pause;
        }
        catch (Exception e)
        {
            if (!_hasFailed && !stop.IsCancellationRequested)
            {
                LogFailed(subject, e.Message);
            }

            _hasFailed = true;
            return RetryPause;
        }
    }

    private async Task StopAsync(CancellationToken cancellation)
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await (_running ?? Task.CompletedTask).WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task TryWithdrawAsync(CancellationToken cancellation)
    {
        if (_running is not null)
        {
            await WithdrawAsync(cancellation)
                .WaitAsync(WithdrawalTimeout, time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The silo cannot look after {Subject}, and keeps trying. {Reason}")]
    private partial void LogFailed(string subject, string reason);
}
