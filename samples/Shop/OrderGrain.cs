using Lattice.Orleans;
using Orleans.Streams;

namespace Shop;

[GenerateSerializer, Alias("shop.order")]
public sealed record Order(string Customer, IReadOnlyList<string> Items, string? Coupon, DateTime Placed, bool IsShipped = false);

[Alias("shop.order-grain")]
public interface IOrderGrain : IGrainWithGuidKey
{
    [Alias("place")]
    Task<Order> PlaceAsync(Order placed);
}

internal sealed class OrderGrain([PersistentState("order")] IPersistentState<Order> order, StateOutbox<Order> outbox)
    : Grain,
        IOrderGrain,
        IRemindable
{
    public async Task<Order> PlaceAsync(Order placed)
    {
        if (order.RecordExists)
        {
            return order.State;
        }

        IAsyncStream<Purchase> purchases = this.GetStreamProvider("events").GetStream<Purchase>("purchases", placed.Customer);
        order.State = placed;
        outbox.Publish(purchases, new Purchase(this.GetPrimaryKey(), placed.Items.Count));
        outbox.Remind("ship", dueTime: TimeSpan.FromSeconds(5), period: TimeSpan.FromMinutes(1));
        try
        {
            await order.WriteStateAsync();
        }
        catch (OrleansException)
        {
            // The next activation reads what is stored, and has an empty outbox.
            DeactivateOnIdle();
            throw;
        }

        return placed;
    }

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        order.State = order.State with { IsShipped = true };
        await order.WriteStateAsync();
        if (await this.GetReminder(reminderName) is { } reminder)
        {
            await this.UnregisterReminder(reminder);
        }
    }
}
