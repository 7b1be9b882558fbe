using System.Collections.Concurrent;
using Lattice.Client;
using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Layouts;

[Alias("test.alarm")]
public interface IAlarmGrain : IGrainWithStringKey
{
    [Alias("set")]
    Task SetAsync(TimeSpan dueTime, TimeSpan period);

    [Alias("cancel")]
    Task CancelAsync();
}

internal sealed record Tick(string Cluster, string Grain);

internal sealed class AlarmGrain(ConcurrentQueue<Tick> ticks, ILocalSiloDetails silo) : Grain, IAlarmGrain, IRemindable
{
    public Task SetAsync(TimeSpan dueTime, TimeSpan period) => this.RegisterOrUpdateReminder("ring", dueTime, period);

    public async Task CancelAsync() => await this.UnregisterReminder((await this.GetReminder("ring"))!);

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        ticks.Enqueue(new Tick(silo.ClusterId, this.GetPrimaryKeyString()));
        return Task.CompletedTask;
    }
}

/// <summary>
/// Reminders while two sets of silos run. Orleans' own reading of the table, every five minutes, comes too late for these.
/// </summary>
[Full(Part.Applications)]
public sealed class SiloSetReminderTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly InMemoryLatticeClient _lattice = new();
    private readonly ConcurrentQueue<Tick> _ticks = [];

    [Fact]
    public async Task The_first_tick_of_a_reminder_comes_after_the_end_of_the_set_that_has_registered_it()
    {
        await using TestCluster blue = await StartAsync("blue");
        await using TestCluster green = await StartAsync("green");
        await blue.Client.GetGrain<IAlarmGrain>("clock").SetAsync(Second, Second);
        await AwaitAsync(new Tick("green", "clock"));

        await blue.Client.GetGrain<IAlarmGrain>("once").SetAsync(10 * Second, period: TimeSpan.FromDays(1));
        await blue.StopAllSilosAsync();

        await AwaitAsync(new Tick("green", "once"));
    }

    [Fact]
    public async Task A_reminder_fires_in_both_sets_until_one_of_them_unregisters_it()
    {
        await using TestCluster blue = await StartAsync("blue");
        await using TestCluster green = await StartAsync("green");
        await green.Client.GetGrain<IAlarmGrain>("cancelled").SetAsync(Second, Second);
        await Task.WhenAll(AwaitAsync(new Tick("blue", "cancelled")), AwaitAsync(new Tick("green", "cancelled")));

        await green.Client.GetGrain<IAlarmGrain>("cancelled").CancelAsync();

        // A set that has read the later reminder has also read that the former one is gone.
        await green.Client.GetGrain<IAlarmGrain>("clock").SetAsync(Second, Second);
        await AwaitAsync(new Tick("blue", "clock"), times: 2);
        _ticks.Clear();
        await AwaitAsync(new Tick("blue", "clock"), times: 3);
        Assert.DoesNotContain(_ticks, tick => tick.Grain == "cancelled");
    }

    private Task<TestCluster> StartAsync(string cluster) =>
        TestSilos.StartAsync(
            _lattice,
            "alarms",
            silo => silo.UseLatticeReminderService().Services.AddSingleton(_ticks),
            clusterId: cluster
        );

    private Task AwaitAsync(Tick tick, int times = 1) =>
        Eventually.HoldsAsync(() => _ticks.Count(tick.Equals) >= times, OrderApplication.Timeout, $"{tick} comes");
}
