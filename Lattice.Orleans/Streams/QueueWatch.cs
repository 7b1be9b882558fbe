using System.Reflection;
using Lattice.Client;
using Lattice.Client.Core;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Watches the number of a queue's last event, and lets Orleans' agent read at once when it changes. Without a working watch, the reader
/// asks at each tick of the agent's timer.
/// </summary>
internal sealed class QueueWatch : IDisposable
{
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stop = new();
    private volatile bool _isWatching;
    private long _changes;

    /// <summary>Grows whenever the record may have changed; null while a change would not be noticed.</summary>
    public long? Changes => _isWatching ? Interlocked.Read(ref _changes) : null;

    /// <summary>Call it in the agent's context.</summary>
    /// <param name="agent">The agent; null if the caller reads by itself.</param>
    /// <param name="period">The period of the agent's timer.</param>
    /// <param name="key">The record with the number.</param>
    /// <param name="layout">The layout of the provider.</param>
    public void Start(IGrainContext? agent, TimeSpan period, byte[] key, QueueLayout layout)
    {
        if (FindTimerOf(agent) is { } timer)
        {
            using BackgroundWork.Scope background = BackgroundWork.Enter();
            _ = RunAsync(KeyRange.Key(key), () => timer.Change(TimeSpan.Zero, period), layout, _stop.Token);
        }
    }

    public void Dispose()
    {
        _isWatching = false;
        _stop.Cancel();
    }

    /// <summary>Orleans has no call that makes an agent read.</summary>
    private static IGrainTimer? FindTimerOf(IGrainContext? agent) =>
        agent
            ?.GetType()
            .GetFields(BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
            .Select(field => field.GetValue(agent))
            .OfType<IGrainTimer>()
            .ToArray()
            is [var only]
            ? only
            : null;

    private async Task RunAsync(KeyRange key, Action readNow, QueueLayout layout, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            Task watching = WatchAsync(key, readNow, layout, stop);
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            _isWatching = false;

            // The reader's own requests report such a failure. Any other would only repeat, as with a client without watches.
            if (watching.Exception?.InnerException is not LatticeException)
            {
                return;
            }

            await Task.Delay(PauseAfterFailure, layout.Time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private async Task WatchAsync(KeyRange key, Action readNow, QueueLayout layout, CancellationToken stop)
    {
        ILatticeClient lattice = await layout.ConnectAsync().ConfigureAwait(true);
        WatchToken start = await lattice.GetWatchTokenAsync(key, stop).ConfigureAwait(true);
        Interlocked.Increment(ref _changes);
        _isWatching = true;
        await foreach (Change _ in lattice.WatchAsync(key, start, cancellation: stop).ConfigureAwait(true))
        {
            Interlocked.Increment(ref _changes);
            readNow();
        }
    }
}
