namespace Lattice.Orleans.Streams;

/// <summary>
/// Says that an explicit subscription has begun or ended. Orleans tells that only to the agents of one set of silos. The other sets find
/// it in the stream's queue, before each event that is published afterwards.
/// </summary>
/// <param name="Subscription">Id of the subscription.</param>
/// <param name="Subscriber">The grain or client; null if the subscription has ended.</param>
/// <param name="FilterData">What the subscriber has given to the stream filter.</param>
[GenerateSerializer, Alias("lattice.subscription-change")]
internal sealed record SubscriptionChange(Guid Subscription, GrainId? Subscriber, string? FilterData);
