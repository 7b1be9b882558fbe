using Lattice.Client.Core.Applications;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Sees the calls of Orleans' agents to subscribers, whose interface is internal. An agent offers each event to all subscribers of its
/// stream. This filter leaves out those that have it already or that another set of silos serves. It also notes why a delivery has failed.
/// </summary>
internal sealed class DeliveryFilter(IServiceProvider services) : IOutgoingGrainCallFilter
{
    public const string Method = "DeliverBatch";

    private const int BatchArgument = 2;

    public Task Invoke(IOutgoingGrainCallContext context) =>
        context.MethodName switch
        {
            Method when OfferedIn(context) is [_, ..] offered => DeliverAsync(context, offered),
            "GetSequenceToken" when context.SourceContext?.GetComponent<QueueAgent>() is { } agent => ShakeHandsAsync(context, agent),
            _ => context.Invoke(),
        };

    /// <summary>Returns the events in a call of <see cref="Method"/>.</summary>
    public static IEnumerable<StreamEvents> EventsIn(IGrainCallContext context)
    {
        object? batch = context.Request.GetArgumentCount() > BatchArgument ? context.Request.GetArgument(BatchArgument) : null;
        IEnumerable<object?> parts = batch is IBatchContainerBatch several ? several.BatchContainers : new[] { batch };
        return parts.OfType<StreamEvents>();
    }

    private static StreamEvents[] OfferedIn(IGrainCallContext context) => [.. EventsIn(context).Where(events => events.Offer is not null)];

    private static ReadEvent ReadOf(StreamEvents events) => events.Offer!.Value.Read;

    private static bool IsMissing(GrainId subscriber, SubscriberView view) =>
        !subscriber.IsClient() && !view.Classes.Has(RunningClasses.ClassOf(subscriber));

    private static bool IsForClass(ReadEvent read, string type) =>
        read.Recipients is null
        || Array.Exists(read.Recipients, name => SubscriberNames.IsAnyClass(name) || SubscriberNames.ClassOf(name) == type);

    /// <summary>
    /// The handshake asks where to begin. Streams that cannot be rewound need none, and it would activate the grain in this set.
    /// </summary>
    private static Task ShakeHandsAsync(IOutgoingGrainCallContext context, QueueAgent agent) =>
        !agent.View.Place.IsAloneIn(agent.Layout.Current) || IsMissing(context.TargetId, agent.View)
            ? SkipAsync(context)
            : CallAsync(context, agent);

    /// <summary>For the agent, null means that the subscriber is content with its place in the stream.</summary>
    private static Task SkipAsync(IOutgoingGrainCallContext context)
    {
        context.Result = null;
        return Task.CompletedTask;
    }

    /// <summary>Orleans would end the subscription of a client that is connected to another set.</summary>
    private static async Task CallAsync(IOutgoingGrainCallContext context, QueueAgent agent)
    {
        if (agent.ClientsOfOtherSets.ContainsKey(context.TargetId))
        {
            await SkipAsync(context).ConfigureAwait(true);
            return;
        }

        try
        {
            await context.Invoke().ConfigureAwait(true);
        }
        catch (ClientNotAvailableException)
        {
            StreamLayout layout = await agent.Layout.GetAsync(SetMembership.Lease, CancellationToken.None).ConfigureAwait(true);
            if (agent.View.Place.IsAloneIn(layout))
            {
                throw;
            }

            agent.ClientsOfOtherSets[context.TargetId] = true;
            await SkipAsync(context).ConfigureAwait(true);
        }
    }

    private async Task DeliverAsync(IOutgoingGrainCallContext context, StreamEvents[] offered)
    {
        QueueAgent agent = offered[0].Offer!.Value.Agent;
        StreamEvents[] due = await SelectAsync(offered, context, agent.View).ConfigureAwait(true);
        if (due is [])
        {
            await SkipAsync(context).ConfigureAwait(true);
            return;
        }

        if (due.Length < offered.Length)
        {
            context.Request.SetArgument(BatchArgument, new BatchContainerBatch([.. due]));
        }

        try
        {
            await CallAsync(context, agent).ConfigureAwait(true);
        }
        catch (Exception e)
        {
            var error = DeliveryError.Of(e, agent.Layout.Time.GetUtcNow(), due[0].StreamId.ToString(), context.TargetId.ToString());
            Array.ForEach(due, events => ReadOf(events).Error = error);
            throw;
        }
    }

    /// <summary>Returns the events that the called subscriber has to get from this set.</summary>
    private async ValueTask<StreamEvents[]> SelectAsync(StreamEvents[] offered, IOutgoingGrainCallContext context, SubscriberView view)
    {
        if (IsMissing(context.TargetId, view))
        {
            string missed = SubscriberNames.OfExplicit(RunningClasses.ClassOf(context.TargetId).ToString()!);
            Array.ForEach(offered, events => ReadOf(events).NoteMissed(missed));
            return [];
        }

        if (!Array.Exists(offered, events => ReadOf(events).IsReplayed))
        {
            return offered;
        }

        string type = RunningClasses.ClassOf(context.TargetId).ToString()!;
        bool isActive =
            offered.Select(ReadOf).Any(read => !IsForClass(read, type) && IsForSet(read))
            && await IsActiveAsync(context).ConfigureAwait(true);
        return Array.FindAll(offered, events => IsForClass(ReadOf(events), type) || (isActive && IsForSet(ReadOf(events))));

        bool IsForSet(ReadEvent read) => read.Recipients?.Contains(view.Place.Own) == true;
    }

    /// <summary>
    /// An earlier set has given the event to the grain. An activation in this set needs it too, but no new one is made for it.
    /// </summary>
    private async Task<bool> IsActiveAsync(IOutgoingGrainCallContext context)
    {
        if (context.TargetId.IsClient())
        {
            return true;
        }

        IGrainFactory grains = services.GetRequiredService<IGrainFactory>();
        try
        {
            return await grains.GetGrain<IManagementGrain>(0).GetActivationAddress((IAddressable)context.Grain).ConfigureAwait(true)
                is not null;
        }
        catch (InvalidOperationException)
        {
            // A stateless worker. One delivery is enough for it.
            return false;
        }
        catch (ArgumentException)
        {
            // Orleans cannot look up a generic grain, so it may be active.
            return true;
        }
    }
}
