using Lattice.Client;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Finds the saved events of a queue that no silo moves, because theirs has failed or never learned that its write was applied. The
/// queue's owner does this whatever the plan is: a silo may have written it under a former plan.
/// </summary>
internal sealed partial class OutboxSweep(OutboxRelay relay, ILogger logger, CancellationToken stopped)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(30);

    private Task _sweep = Task.CompletedTask;

    /// <summary>Starts a search in the background, unless the last one or its pause still lasts.</summary>
    public void StartIfDue(ILatticeClient lattice)
    {
        if (_sweep.IsCompleted)
        {
            _sweep = Task.Run(() => SweepAndPauseAsync(lattice), stopped);
        }
    }

    private async Task SweepAndPauseAsync(ILatticeClient lattice)
    {
        try
        {
            await foreach (byte[] state in relay.Saved.FindStatesAsync(lattice, stopped).ConfigureAwait(false))
            {
                // The search may have passed the place of an event before it was saved, and have seen only a later one.
                await relay.WaitForRoomAsync(stopped).ConfigureAwait(false);
                relay.Add(await SavedEvents.ReadAsync(lattice, state, stopped).ConfigureAwait(false));
            }
        }
        catch (Exception e)
        {
            if (!stopped.IsCancellationRequested)
            {
                LogFailed(relay.Queue.Name, e.Message);
            }
        }

        await Task.Delay(Pause, relay.Time, stopped).ConfigureAwait(false);
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The search for saved events of the stream queue '{Queue}' has failed, and is repeated. {Reason}"
    )]
    private partial void LogFailed(string queue, string reason);
}
