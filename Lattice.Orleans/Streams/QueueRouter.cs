using Lattice.Client;
using Lattice.Client.Core.Applications;

namespace Lattice.Orleans.Streams;

/// <summary>Thrown within <see cref="QueueRouter.RouteAsync"/> if the plan of a write is outdated. Nothing is stored.</summary>
internal sealed class OutdatedPlanException(string provider)
    : InvalidOperationException($"The queues of the stream provider '{provider}' have changed.")
{
    public string Provider => provider;
}

/// <summary>Gives each write of events the present <see cref="QueuePlan"/>, and lets writes wait while that changes.</summary>
internal sealed class QueueRouter(QueueLayout layout)
{
    private const int MaxWaiting = 10_000;

    private static readonly TimeSpan LongestWait = 2 * QueueLayout.ChangeTimeout;
    private static readonly TimeSpan Polling = TimeSpan.FromMilliseconds(100);

    private int _writing;
    private int _waiting;

    /// <summary>Once this is true after the layout has shown a change, no write with the former plan follows.</summary>
    public bool IsIdle => Interlocked.CompareExchange(ref _writing, 0, 0) == 0;

    /// <exception cref="LatticeOverloadedException">The change of the plan takes too long. Nothing is stored.</exception>
    public async Task<T> RouteAsync<T>(Func<QueuePlan, Task<T>> write, CancellationToken cancellation)
    {
        long began = layout.Time.GetTimestamp();
        while (true)
        {
            Interlocked.Increment(ref _writing);
            try
            {
                if (layout.Current is { Change: null } open)
                {
                    return await write(open.Plan).ConfigureAwait(false);
                }
            }
            catch (OutdatedPlanException e) when (e.Provider == layout.Provider)
            {
                // The writer has read the new layout.
            }
            finally
            {
                Interlocked.Decrement(ref _writing);
            }

            await WaitForPlanAsync(began, cancellation).ConfigureAwait(false);
        }
    }

    private async Task WaitForPlanAsync(long began, CancellationToken cancellation)
    {
        bool hasRoom = Interlocked.Increment(ref _waiting) <= MaxWaiting;
        try
        {
            while (hasRoom && layout.Time.GetElapsedTime(began) < LongestWait)
            {
                if ((await layout.GetAsync(Polling, cancellation).ConfigureAwait(false)).Change is null)
                {
                    return;
                }

                await Task.Delay(Polling, layout.Time, cancellation).ConfigureAwait(false);
            }

            throw new LatticeOverloadedException(
                $"The stream provider '{layout.Provider}' is changing its queues, so the event is not stored. Publish it again."
            );
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }
}
