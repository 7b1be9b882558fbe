using Orleans.Streams;

namespace Lattice.Orleans.Tests;

[GenerateSerializer]
[Alias("test.order")]
public sealed record Order
{
    [Id(0)]
    public string? Customer { get; init; }

    [Id(1)]
    public string? Code { get; init; }

    [Id(2)]
    public int Amount { get; init; }

    [Id(3)]
    public string Note { get; init; } = "";
}

[Alias("test.order-grain")]
public interface IOrderGrain : IGrainWithStringKey
{
    /// <summary>Stores the order, and publishes its note to each of the streams. After a rejection it reads its state again.</summary>
    [Alias("set")]
    Task SetAsync(Order order, params string[] streams);

    /// <summary>Like <see cref="SetAsync"/>, and repeats the write after a timeout.</summary>
    [Alias("insist")]
    Task InsistAsync(Order order, string stream);

    [Alias("get")]
    Task<Order> GetAsync();

    [Alias("clear")]
    Task ClearAsync();

    /// <summary>Stores the order with a reminder, which sets its note.</summary>
    [Alias("remind")]
    Task RemindAsync(Order order);
}

internal sealed class OrderGrain([PersistentState("order", "orders")] IPersistentState<Order> state, StateOutbox<Order> outbox)
    : Grain,
        IOrderGrain,
        IRemindable
{
    public Task SetAsync(Order order, params string[] streams)
    {
        Array.ForEach(streams, stream => outbox.Publish(StreamOf(stream), order.Note));
        return WriteAsync(order);
    }

    public async Task InsistAsync(Order order, string stream)
    {
        state.State = order;
        outbox.Publish(StreamOf(stream), order.Note);
        await Assert.ThrowsAsync<OrleansException>(state.WriteStateAsync);
        await state.WriteStateAsync();
    }

    public Task<Order> GetAsync() => Task.FromResult(state.State);

    public Task ClearAsync() => state.ClearStateAsync();

    public Task RemindAsync(Order order)
    {
        outbox.Remind("ship", TimeSpan.Zero, TimeSpan.FromHours(1));
        return WriteAsync(order);
    }

    public Task ReceiveReminder(string reminderName, TickStatus status) => WriteAsync(state.State with { Note = reminderName });

    private IAsyncStream<string> StreamOf(string name) => this.GetStreamProvider("events").GetStream<string>("orders", name);

    private async Task WriteAsync(Order order)
    {
        try
        {
            state.State = order;
            await state.WriteStateAsync();
        }
        catch (OrleansException e) when (e.InnerException is UniqueIndexException)
        {
            await state.ReadStateAsync();
            throw;
        }
    }
}
