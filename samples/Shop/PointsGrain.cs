using Orleans.EventSourcing;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace Shop;

[GenerateSerializer, Alias("shop.purchase")]
public sealed record Purchase(Guid Order, int Points);

[GenerateSerializer, Alias("shop.points")]
public sealed class Points
{
    [Id(0)]
    public int Sum { get; set; }

    [Id(1)]
    public ISet<Guid> Orders { get; init; } = new HashSet<Guid>();

    // A stream may deliver an event twice.
    public void Apply(Purchase purchase) => Sum += Orders.Add(purchase.Order) ? purchase.Points : 0;
}

[Alias("shop.points-grain")]
public interface IPointsGrain : IGrainWithStringKey
{
    [Alias("get")]
    Task<int> GetAsync();
}

/// <summary>A customer gets a point for each item. The grain's journal has all purchases.</summary>
[ImplicitStreamSubscription("purchases")]
internal sealed class PointsGrain : JournaledGrain<Points, Purchase>, IPointsGrain, IStreamSubscriptionObserver
{
    public Task<int> GetAsync() => Task.FromResult(State.Sum);

    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) =>
        handleFactory.Create<Purchase>().ResumeAsync((purchase, _) => AddAsync(purchase));

    private Task AddAsync(Purchase purchase)
    {
        RaiseEvent(purchase);
        return ConfirmEvents();
    }
}
