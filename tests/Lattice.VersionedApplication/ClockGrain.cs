using Orleans.Transactions.Abstractions;

namespace Lattice.VersionedApplication;

[GenerateSerializer, Alias("ticks")]
public sealed class Ticks
{
    [Id(0)]
    public int Count { get; set; }
}

[Alias("clock-grain")]
public interface IClockGrain : IGrainWithIntegerKey
{
    [Alias("start")]
    Task StartAsync();

    [Alias("add"), Transaction(TransactionOption.Create)]
    Task<int> AddAsync(int count);
}

/// <summary>Uses the remaining providers: the reminder of one grain counts in the transactional state of the next.</summary>
internal sealed class ClockGrain([TransactionalState("ticks")] ITransactionalState<Ticks> ticks) : Grain, IClockGrain, IRemindable
{
    public Task StartAsync() => this.RegisterOrUpdateReminder("tick", TimeSpan.FromSeconds(2), TimeSpan.FromMinutes(1));

    public Task<int> AddAsync(int count) => ticks.PerformUpdate(state => state.Count += count);

    public Task ReceiveReminder(string reminderName, TickStatus status) =>
        GrainFactory.GetGrain<IClockGrain>(this.GetPrimaryKeyLong() + 1).AddAsync(1);
}
