using System.Diagnostics.CodeAnalysis;
using Lattice.Orleans.Json;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Keeps an event from a subscriber whose process would misread it. That may be another silo than the one that reads the queue, or an
/// Orleans client. The event then fails like one that the subscriber rejects.
/// </summary>
internal sealed class SubscriberCheck(IServiceProvider services) : IIncomingGrainCallFilter
{
    private const int StreamArgument = 1;

    public Task Invoke(IIncomingGrainCallContext context) =>
        context.MethodName == DeliveryFilter.Method
        && DeliveryFilter.EventsIn(context).Where(events => events.Offer is null).ToArray() is [_, ..] received
        && context.Request.GetArgument(StreamArgument) is QualifiedStreamId stream
        && services.GetKeyedService<IQueueAdapterFactory>(stream.ProviderName) is LatticeStreamAdapter streams
            ? CheckAndInvokeAsync(context, received, streams)
            : context.Invoke();

    [SuppressMessage("Design", "MA0054", Justification = "Orleans sends only the exceptions of .NET with their messages.")]
    private static async Task CheckAndInvokeAsync(IIncomingGrainCallContext context, StreamEvents[] received, LatticeStreamAdapter streams)
    {
        try
        {
            await streams
                .Classes.RequireReadableAsync(
                    streams.EventClasses.FindIn(received.SelectMany(events => events.Values)),
                    CancellationToken.None
                )
                .ConfigureAwait(true);
        }
        catch (UndeclaredChangeException e)
        {
            throw new InvalidOperationException(e.Message);
        }

        await context.Invoke().ConfigureAwait(true);
    }
}
