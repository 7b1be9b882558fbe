using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Removes the expiry that versions up to 0.6.0 give to events by default, unless this silo has a <c>Retention</c>. The queue's owner
/// repeats that, because publishers of those versions may still run.
/// </summary>
internal sealed partial class FormerExpiry(
    StreamQueue queue,
    LatticeStreamOptions options,
    TimeProvider time,
    ILogger logger,
    CancellationToken stopped
)
{
    // Below the default limit of a cluster for the operations of a command, 128.
    private const int MaxOperations = 100;

    private static readonly TimeSpan FormerDefault = TimeSpan.FromDays(7);

    // The publisher has another clock than the cluster.
    private static readonly TimeSpan Tolerance = TimeSpan.FromHours(1);
    private static readonly TimeSpan Pause = TimeSpan.FromHours(1);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(30);

    private Task _removal = Task.CompletedTask;

    /// <summary>Starts a search in the background, unless the last one or its pause still lasts.</summary>
    public void StartIfDue(ILatticeClient lattice)
    {
        if (options.TimeToLive is null && _removal.IsCompleted)
        {
            _removal = Task.Run(() => RemoveAndPauseAsync(lattice), stopped);
        }
    }

    /// <summary>Another expiry is the choice of its publisher. An event of version 0.5.0 has no time.</summary>
    private static bool HasFormerDefault(LatticeRecord? record) =>
        record?.ExpiresAt is { } expiry
        && (EventTime.Of(record.Value.Span) is not { } published || (expiry - published - FormerDefault).Duration() < Tolerance);

    private async Task RemoveAndPauseAsync(ILatticeClient lattice)
    {
        TimeSpan pause = Pause;
        try
        {
            IAsyncEnumerable<ReadOnlyMemory<byte>> expiring = lattice
                .ScanAsync(queue.Events, KeyRange.Prefix(queue.Events).To, keysOnly: true, cancellation: stopped)
                .Where(found => found.Record.ExpiresAt is not null)
                .Select(found => found.Key);
            await foreach (ReadOnlyMemory<byte>[] keys in expiring.Chunk(MaxOperations).ConfigureAwait(false))
            {
                await RemoveAsync(lattice, keys).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (!stopped.IsCancellationRequested)
        {
            LogFailed(queue.Name, e.Message);
            pause = RetryPause;
        }

        await Task.Delay(pause, time, stopped).ConfigureAwait(false);
    }

    /// <summary>The events keep their revisions, by which the reader recognizes them.</summary>
    private async Task RemoveAsync(ILatticeClient lattice, ReadOnlyMemory<byte>[] keys)
    {
        List<Operation> removals = [];
        foreach (ReadOnlyMemory<byte> key in keys)
        {
            if (HasFormerDefault(await lattice.GetAsync(key, cancellation: stopped).ConfigureAwait(false)))
            {
                removals.Add(Operation.Expire(key, timeToLive: null));
            }
        }

        if (removals.Count > 0)
        {
            await lattice.ExecuteAsync(new Command([], removals), stopped).ConfigureAwait(false);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The search for expiring events in the stream queue '{Queue}' has failed, and is repeated. {Reason}"
    )]
    private partial void LogFailed(string queue, string reason);
}
