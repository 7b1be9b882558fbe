using Lattice.Core.Commands;
using Lattice.Core.State;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>Clocks that are wrong by more than the session timeout.</summary>
public sealed class ClockTests
{
    private const long ElectionTimeout = 20 * VirtualClock.Second;
    private const uint Group = 1;

    private static readonly TimeSpan Timeout = new StateLimits().SessionTimeout;

    private readonly VirtualClock _clock = new();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_retried_write_is_not_executed_again_by_a_leader_whose_clock_is_ahead(int seed)
    {
        SimulatedCluster cluster = QuietCluster.Start(seed, _clock);
        byte[] write = Put(client: 1, "first");
        ulong revision = WriteUntilDone(cluster, write);
        foreach (Machine other in cluster.Machines.Where(m => m.Id != LeaderOf(cluster)))
        {
            other.Clock.Skew = 2 * Timeout;
        }

        LoseLeader(cluster);
        WriteUntilDone(cluster, Put(client: 2, "second"));

        Assert.Equal(revision, WriteUntilDone(cluster, write));
        Assert.Equal("second"u8.ToArray(), StateOf(cluster).Get("key"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_new_leader_expires_exactly_the_sessions_that_were_idle_for_long_enough(int seed)
    {
        SimulatedCluster cluster = QuietCluster.Start(seed, _clock);
        WriteUntilDone(cluster, Put(client: 1, "first"));
        Pass(0.5 * Timeout);
        WriteUntilDone(cluster, Put(client: 2, "second"));
        Pass(0.6 * Timeout);
        LoseLeader(cluster);
        WriteUntilDone(cluster, Put(client: 3, "third", began: StateOf(cluster).Applied.Index));
        Assert.Equal(2, StateOf(cluster).SessionCount);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_write_that_arrives_after_its_session_expired_is_not_executed_again(int seed)
    {
        SimulatedCluster cluster = QuietCluster.Start(seed, _clock);
        byte[] write = Put(client: 1, "first");
        WriteUntilDone(cluster, write);
        Pass(1.1 * Timeout);
        WriteUntilDone(cluster, Put(client: 2, "second", began: StateOf(cluster).Applied.Index));

        // A delayed copy of the write, from a paused process or a network partition.
        WriteUntilDone(cluster, write);

        Assert.Equal("second"u8.ToArray(), StateOf(cluster).Get("key"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_time_to_live_is_correct_after_all_clocks_were_a_day_ahead(int seed)
    {
        SimulatedCluster cluster = QuietCluster.Start(seed, _clock);
        SetClocks(cluster.Machines, TimeSpan.FromDays(1));
        Pass(TimeSpan.FromSeconds(5));
        WriteUntilDone(cluster, Put("any", TimeSpan.Zero));
        SetClocks(cluster.Machines, TimeSpan.Zero);
        WriteUntilDone(cluster, Put("lock", TimeSpan.FromSeconds(10)));
        Pass(TimeSpan.FromSeconds(9));
        Assert.NotNull(StateOf(cluster).Get("lock"));
        LoseLeader(cluster);
        Pass(TimeSpan.FromSeconds(3));
        Assert.Null(StateOf(cluster).Get("lock"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void One_clock_that_is_a_day_ahead_expires_no_records(int seed)
    {
        SimulatedCluster cluster = QuietCluster.Start(seed, _clock);
        Pass(TimeSpan.FromSeconds(10));
        WriteUntilDone(cluster, Put("lock", TimeSpan.FromHours(1)));
        Machine wrong = cluster[LeaderOf(cluster)];
        SetClocks([wrong], TimeSpan.FromDays(1));
        Pass(TimeSpan.FromSeconds(1));
        WriteUntilDone(cluster, Put("any", TimeSpan.Zero));
        Assert.NotNull(StateOf(cluster).Get("lock"));

        // After a restart, the process knows the time only from the other nodes.
        cluster.ProcessDied(wrong, "killed");
        Assert.True(
            _clock.RunUntil(_clock.Now + ElectionTimeout, () => cluster.LeaderOf(Group, out int leader) is not null && leader == wrong.Id),
            "it does not lead again"
        );
        WriteUntilDone(cluster, Put("any", TimeSpan.Zero));
        Assert.NotNull(StateOf(cluster).Get("lock"));
    }

    [Theory]
    [InlineData(1U)]
    [InlineData(2U)]
    public void A_merge_expires_no_records_if_one_group_was_once_a_day_ahead(uint ahead)
    {
        var s = new ClientScenario();
        s.Run(() => s.DelayAsync(20_000));

        // The other group has no leader meanwhile, so its clock stays right.
        s.Unavailable = 3 - ahead;
        s.Run(() => s.DelayAsync(5_000));
        SetClocks(s.Cluster.Machines, TimeSpan.FromDays(1));
        s.Run(() => s.DelayAsync(2_000));
        s.Run(() => s.Client.PutAsync(s.KeysOf(ahead).First(), "any"));
        SetClocks(s.Cluster.Machines, TimeSpan.Zero);
        foreach (Machine machine in s.Cluster.Machines)
        {
            s.Cluster.ProcessDied(machine, "killed");
        }

        s.Unavailable = null;
        s.Run(() => s.DelayAsync(20_000));
        s.Run(() => Task.WhenAll(ClientScenario.Keys(20).Select(key => s.Client.PutAsync(key, key, TimeSpan.FromHours(1)))));
        Assert.InRange(s.StateOf(ahead).ClockMs - s.StateOf(3 - ahead).ClockMs, 80_000_000UL, 90_000_000UL);

        s.Order((catalog, _) => Node.Balancing.ShardPlan.Merge(catalog, 1, into: 2, id: 1));
        s.Until(() => s.Cluster.Catalog.LastMove == 1);

        s.Run(async () => Assert.Equal(20, await s.Client.ScanAsync().CountAsync(found => found.Record.ExpiresAt is not null)));
    }

    private static void SetClocks(IEnumerable<Machine> machines, TimeSpan ahead)
    {
        foreach (Machine machine in machines)
        {
            machine.Clock.Skew = ahead;
        }
    }

    private static byte[] Put(string key, TimeSpan life) =>
        new WriteBatchBuilder().Command().Put(System.Text.Encoding.UTF8.GetBytes(key), "x"u8, (ulong)life.TotalMilliseconds).Build();

    private static byte[] Put(int client, string value, ulong began = 0) =>
        new WriteBatchBuilder(WriteBatchBuilder.Session(began, (ulong)client), lowest: 1)
            .Command(1)
            .Put("key"u8, System.Text.Encoding.UTF8.GetBytes(value))
            .Build();

    private void Pass(TimeSpan time) => _clock.RunUntil(_clock.Now + (long)time.TotalMicroseconds);

    private void LoseLeader(SimulatedCluster cluster)
    {
        Machine leader = cluster[LeaderOf(cluster)];
        leader.KeptDown = true;
        cluster.ProcessDied(leader, "killed");
    }

    private StateMachine StateOf(SimulatedCluster cluster) => cluster[LeaderOf(cluster)].Process!.Core.Find(Group)!.Loop.State;

    private int LeaderOf(SimulatedCluster cluster) => cluster.LeaderOf(_clock, Group);

    private ulong WriteUntilDone(SimulatedCluster cluster, byte[] batch) => cluster.WriteUntilDone(_clock, Group, batch);
}
