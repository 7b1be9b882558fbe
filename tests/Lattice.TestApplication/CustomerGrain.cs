using Orleans.EventSourcing;
using Orleans.Streams;
using Orleans.Transactions.Abstractions;

namespace Lattice.TestApplication;

[GenerateSerializer, Alias("test.address")]
public sealed class Address
{
    [Id(0)]
    public string? Text { get; set; }

    [Id(1)]
    public string? Padding { get; set; }

    public void Apply(Address moved) => Text = moved.Text;
}

/// <summary>With its <see cref="IBillingGrain"/>, it has every kind of data.</summary>
[Alias("test.customer-grain")]
public interface ICustomerGrain : IGrainWithStringKey
{
    [Alias("register")]
    Task RegisterAsync(string address);

    /// <summary>Returns the addresses in its memory.</summary>
    [Alias("recall")]
    Task<string> RecallAsync();

    /// <summary>Stores an address as a <c>state</c>, an <c>event</c> or a <c>reminder</c>.</summary>
    [Alias("store")]
    Task StoreAsync(string kind, string address);
}

[Alias("test.billing-grain")]
public interface IBillingGrain : IGrainWithStringKey
{
    [Alias("set")]
    [Transaction(TransactionOption.Create)]
    Task SetAsync(string address);
}

internal sealed class BillingGrain([TransactionalState("billing")] ITransactionalState<Address> billing) : Grain, IBillingGrain
{
    public Task SetAsync(string address) => billing.PerformUpdate(state => state.Text = address);
}

internal sealed class CustomerGrain([PersistentState("profile")] IPersistentState<Address> profile)
    : JournaledGrain<Address, Address>,
        ICustomerGrain,
        IRemindable
{
    public async Task RegisterAsync(string address)
    {
        profile.State.Padding = Random.Shared.GetHexString(1_200_000) + address;
        await GrainFactory.GetGrain<IBillingGrain>(this.GetPrimaryKeyString()).SetAsync(address);
        await StoreAsync("state", address);
        await StoreAsync("event", address);
        await StoreAsync("reminder", address);

        IStreamProvider streams = this.GetStreamProvider(TestApplication.Streams);
        await streams.GetStream<string>("news", "all").SubscribeAsync((_, _) => Task.CompletedTask);

        // The event stays in its queue.
        IAsyncStream<string> letters = streams.GetStream<string>("letters", this.GetPrimaryKeyString());
        await letters.SubscribeAsync((_, _) => throw new InvalidOperationException("The letter cannot be delivered."));
        await letters.OnNextAsync(address);
    }

    public Task<string> RecallAsync() => Task.FromResult($"{profile.State.Text} {State.Text}".Trim());

    public Task StoreAsync(string kind, string address)
    {
        switch (kind)
        {
            case "state":
                profile.State.Text = address;
                return profile.WriteStateAsync();
            case "event":
                RaiseEvent(new Address { Text = address });
                return ConfirmEvents();
            default:
                return this.RegisterOrUpdateReminder(address, TimeSpan.FromDays(1), TimeSpan.FromDays(1));
        }
    }

    public Task ReceiveReminder(string reminderName, TickStatus status) => Task.CompletedTask;
}
