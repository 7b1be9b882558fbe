using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;
using Orleans.Streams;

namespace Lattice.Orleans.Streams;

/// <summary>Notes why a subscriber has rejected events. Orleans only logs that, and tells its stream providers nothing.</summary>
internal sealed class DeliveryErrorFilter(IServiceProvider services) : IOutgoingGrainCallFilter
{
    private const int BatchArgument = 2;

    // Orleans' interface for this call is internal.
    public Task Invoke(IOutgoingGrainCallContext context) =>
        context.MethodName == "DeliverBatch" && context.Request.GetArgumentCount() > BatchArgument
            ? DeliverAsync(context)
            : context.Invoke();

    private async Task DeliverAsync(IOutgoingGrainCallContext context)
    {
        object? batch = context.Request.GetArgument(BatchArgument);
        string subscriber = context.TargetId.ToString();
        try
        {
            await context.Invoke().ConfigureAwait(true);
        }
        catch (Exception e)
        {
            IEnumerable<object?> parts = batch is IBatchContainerBatch several ? several.BatchContainers : new[] { batch };
            foreach (StreamEvents events in parts.OfType<StreamEvents>())
            {
                events.Error = DeliveryError.Of(e, ProviderClock.Of(services).GetUtcNow(), events.StreamId.ToString(), subscriber);
            }

            throw;
        }
    }
}
