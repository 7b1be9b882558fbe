namespace Lattice.Client.Core.Recipes;

/// <summary>
/// Watches a range in the background until it is disposed. So a position stays within the groups' history while its owner reads something
/// else, however much is written to other keys.
/// </summary>
internal sealed class ChangeBuffer : IAsyncDisposable
{
    // Further changes stay in the history.
    private const long MaxBytes = 64 << 20;
    private const int BytesPerChange = 256;

    private readonly CancellationTokenSource _stop;
    private readonly Queue<Change> _changes = new();
    private readonly Task _watching;

    public ChangeBuffer(ILatticeClient client, KeyRange range, WatchToken after, WatchOptions options, CancellationToken cancellation)
    {
        Position = after;
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _watching = CollectAsync(client.WatchAsync(range, after, options | WatchOptions.ReportProgress, _stop.Token));
    }

    /// <summary>The position after the collected changes. Valid after the disposal.</summary>
    public WatchToken Position { get; private set; }

    /// <summary>Removes the collected changes. Valid after the disposal.</summary>
    public IEnumerable<Change> TakeAll()
    {
        while (_changes.TryDequeue(out Change? change))
        {
            yield return change;
        }
    }

    /// <summary>Ends the watch. A failure recurs in a watch from <see cref="Position"/>, if it lasts.</summary>
    public async ValueTask DisposeAsync()
    {
        Stop();
        await _watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    // On this thread: the only callback is that of the watch.
    private void Stop() => _stop.Cancel();

    private async Task CollectAsync(IAsyncEnumerable<Change> changes)
    {
        long bytes = 0;
        await foreach (Change change in changes.ConfigureAwait(false))
        {
            Position = change.Token!;
            if (change.Kind != ChangeKind.Progress)
            {
                _changes.Enqueue(change);
                bytes += BytesPerChange + change.Key.Length + (change.Record?.Value.Length ?? 0) + (change.Previous?.Value.Length ?? 0);
            }

            if (bytes > MaxBytes)
            {
                return;
            }
        }
    }
}
