using Lattice.Orleans.Streams;

namespace Lattice.Orleans.Storage;

/// <summary>Chooses the queues for the events of a write. That happens for each attempt, because the queues may change meanwhile.</summary>
internal static class EventRoutes
{
    public static Task<ulong> WriteAsync(OutboxItem[] items, Func<Task<ulong>> write, CancellationToken cancellation)
    {
        foreach (IGrouping<LatticeStreamAdapter, OutboxEvent> events in items.OfType<OutboxEvent>().GroupBy(item => item.Streams))
        {
            Func<Task<ulong>> inner = write;
            write = () => RouteAsync(events, inner, cancellation);
        }

        return write();
    }

    private static async Task<ulong> RouteAsync(
        IGrouping<LatticeStreamAdapter, OutboxEvent> events,
        Func<Task<ulong>> write,
        CancellationToken cancellation
    )
    {
        foreach (OutboxEvent item in events)
        {
            await events.Key.Classes.RequirePublishableAsync(item.Classes, cancellation).ConfigureAwait(false);
        }

        // No gate checks the plan of an event that is saved beside its state.
        await events.Key.Layout.GetAsync(cancellation).ConfigureAwait(false);
        return await events
            .Key.Router.RouteAsync(
                plan =>
                {
                    foreach (OutboxEvent item in events)
                    {
                        item.Follow(plan);
                    }

                    return write();
                },
                cancellation
            )
            .ConfigureAwait(false);
    }
}
