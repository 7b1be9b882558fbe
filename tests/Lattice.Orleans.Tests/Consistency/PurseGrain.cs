using Orleans.Concurrency;
using Orleans.EventSourcing;
using Orleans.Providers;
using Orleans.Transactions.Abstractions;

namespace Lattice.Orleans.Tests.Consistency;

[Alias("test.purse-grain")]
public interface IPurseGrain : IGrainWithStringKey
{
    [Alias("get"), Transaction(TransactionOption.CreateOrJoin)]
    Task<string> GetAsync();

    [Alias("put"), Transaction(TransactionOption.CreateOrJoin)]
    Task PutAsync(string item);

    /// <summary>This grain writes first, so it manages the transaction.</summary>
    [Alias("give"), Transaction(TransactionOption.CreateOrJoin)]
    Task GiveAsync(IPurseGrain other, string item);
}

[Reentrant]
internal sealed class PurseGrain([TransactionalState("purse", "purses")] ITransactionalState<Cart> purse) : Grain, IPurseGrain
{
    public Task<string> GetAsync() => purse.PerformRead(cart => cart.Item);

    public Task PutAsync(string item) => purse.PerformUpdate(cart => cart.Item = item);

    public async Task GiveAsync(IPurseGrain other, string item)
    {
        await PutAsync("given");
        await other.PutAsync(item);
    }
}

[Alias("test.diary-grain")]
public interface IDiaryGrain : IGrainWithStringKey
{
    /// <summary>Does not wait until the event is stored.</summary>
    [Alias("note")]
    Task NoteAsync(string item);

    [Alias("confirm")]
    Task<int> ConfirmAsync();
}

[LogConsistencyProvider(ProviderName = "ledgers")]
internal sealed class DiaryGrain : JournaledGrain<Cart, Cart>, IDiaryGrain
{
    public Task NoteAsync(string item)
    {
        RaiseEvent(new Cart { Item = item });
        return Task.CompletedTask;
    }

    public async Task<int> ConfirmAsync()
    {
        await ConfirmEvents();
        return Version;
    }

    protected override void TransitionState(Cart state, Cart @event) => state.Item += @event.Item;
}
