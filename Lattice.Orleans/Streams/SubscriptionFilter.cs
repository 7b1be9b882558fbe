using Lattice.Client.Core.Applications;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using Orleans.Streams;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Sees the calls to the grain in which Orleans keeps the explicit subscriptions of a stream. Each set of silos has an activation of that
/// grain, and all have one stored state. While several sets run, this filter reloads the state before each call, repeats a call after a
/// conflict, and publishes each <see cref="SubscriptionChange"/>. That works with any storage.
/// </summary>
internal sealed class SubscriptionFilter(IServiceProvider services) : IIncomingGrainCallFilter
{
    // Each conflict means that another set has made its change.
    private const int MaxConflicts = 20;

    private static readonly GrainType Rendezvous = GrainType.Create("pubsubrendezvous");

    public Task Invoke(IIncomingGrainCallContext context) =>
        context.TargetId.Type == Rendezvous
        && context.Grain == context.TargetContext.GrainInstance
        && ProviderOf(context.TargetId) is { } streams
            ? InvokeAsync(context, streams)
            : context.Invoke();

    private static (StreamId Stream, SubscriptionChange Change)? ChangeIn(IIncomingGrainCallContext context) =>
        (context.MethodName, Enumerable.Range(0, context.Request.GetArgumentCount()).Select(context.Request.GetArgument).ToArray()) switch
        {
            ("RegisterConsumer", [GuidId id, QualifiedStreamId stream, GrainId subscriber, var filter, ..]) => (
                stream.StreamId,
                new(id.Guid, subscriber, (string?)filter)
            ),
            ("UnregisterConsumer", [GuidId id, QualifiedStreamId stream, ..]) => (
                stream.StreamId,
                new(id.Guid, Subscriber: null, FilterData: null)
            ),
            _ => null,
        };

    /// <summary>The key of the grain begins with the name of the provider.</summary>
    private LatticeStreamAdapter? ProviderOf(GrainId rendezvous) =>
        services.GetKeyedService<IQueueAdapterFactory>(rendezvous.Key.ToString().Split('/')[0]) as LatticeStreamAdapter;

    private async Task InvokeAsync(IIncomingGrainCallContext context, LatticeStreamAdapter streams)
    {
        await InvokeOnPresentStateAsync(context, streams).ConfigureAwait(true);
        if (ChangeIn(context) is not var (stream, change))
        {
            return;
        }

        // A set that this copy lacks reads its subscriptions only after the lease, and so after the write.
        StreamLayout layout = await streams.Layout.GetAsync(SetMembership.Lease, CancellationToken.None).ConfigureAwait(true);
        if (!streams.PlaceIn(layout).IsAlone)
        {
            await streams.PublishAsync(stream, change).ConfigureAwait(true);
        }
    }

    private async Task InvokeOnPresentStateAsync(IIncomingGrainCallContext context, LatticeStreamAdapter streams)
    {
        for (int conflicts = 0; ; conflicts++)
        {
            // A set that has ended since the last call may have written the state too.
            SetPlace place = streams.PlaceIn(streams.Layout.Current);
            if (!place.IsAlone || context.TargetContext.GetComponent<SetPlace>()?.IsSameAs(place) == false)
            {
                await new SubscriptionState(context.Grain)
                    .ReloadAsync(services.GetRequiredService<IClusterMembershipService>())
                    .ConfigureAwait(true);
            }

            context.TargetContext.SetComponent(place);
            try
            {
                await context.Invoke().ConfigureAwait(true);
                return;
            }
            catch (InconsistentStateException) when (!place.IsAlone && conflicts < MaxConflicts)
            {
                // The next attempt begins with the state that the other set has written.
            }
        }
    }
}
