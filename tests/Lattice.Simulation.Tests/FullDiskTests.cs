using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Replication;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Node.Balancing;
using Lattice.Protocol.Requests;
using Lattice.Simulation.Clients;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Network;
using Lattice.Simulation.Runtime;
using Command = Lattice.Grains.Requests.Command;
using Operation = Lattice.Grains.Requests.Operation;

namespace Lattice.Simulation.Tests;

/// <summary>Clusters with some full disks: a node with free space leads, and full ones do not block writes.</summary>
public sealed class FullDiskTests
{
    private const long Timeout = 20 * VirtualClock.Second;
    private const long Reserve = 8 << 20;
    private const uint Group = 1;

    private readonly VirtualClock _clock = new();
    private readonly Coverage _coverage = new();
    private readonly List<ReplyStatus> _answers = [];
    private SimulatedCluster _cluster = null!;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public void A_leader_with_a_full_disk_transfers_its_leadership_until_it_has_free_space(int seed)
    {
        Start(seed);
        int full = LeaderOf(Group);
        Fill(full);
        Assert.True(_clock.RunUntil(_clock.Now + Timeout, () => HasOtherLeader(full)), "it goes on leading");
        AssertWritten();

        // It would be the preferred leader if it had free space.
        for (long until = _clock.Now + Timeout; _clock.Now < until; _clock.RunUntil(_clock.Now + (100 * VirtualClock.Millisecond)))
        {
            Assert.True(HasOtherLeader(full), "it leads again though its disk is full");
        }

        AssertWritten();
        Empty(full);
        Assert.True(
            _clock.RunUntil(_clock.Now + Timeout, () => _cluster.LeaderOf(Group, out int leader) is not null && leader == full),
            "it does not get its group back"
        );
        AssertWritten();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Full_nodes_do_not_pass_the_leadership_round(int seed)
    {
        Start(seed);
        _cluster.Machines.ToList().ForEach(machine => LeaveOnlyReserve(machine.Id));
        _clock.RunUntil(_clock.Now + Timeout);
        ulong term = _cluster.LeaderOf(Group, out int leader)!.Term;

        // A new leader has not heard of the others' disks yet.
        _cluster.Do(leader, Group, loop => loop.Raft.TransferLeadership((leader % 3) + 1));
        _clock.RunUntil(_clock.Now + Timeout);

        Assert.InRange(_cluster[leader].Process!.Core.Find(Group)!.Status.Term, term + 1, term + 2);
        Assert.Equal(ReplyStatus.Ok, Call(CallKind.Write, new WriteBatchBuilder().Command().Delete("key"u8).Build()));
    }

    [Fact]
    public void Deletes_work_below_the_reserve_but_leave_half_of_it()
    {
        Start(1);
        byte[] delete = new WriteBatchBuilder().Command().Delete("key"u8).Build();
        _cluster.Machines.ToList().ForEach(machine => LeaveOnlyReserve(machine.Id));
        Assert.True(_clock.RunUntil(_clock.Now + Timeout, () => Write() is ReplyStatus.DiskFull));
        _clock.RunUntil(_clock.Now + Timeout);

        Assert.Equal(ReplyStatus.Ok, Call(CallKind.Write, delete));
        Assert.Null(_cluster[LeaderOf(Group)].Process!.Core.Find(Group)!.Loop.State.Get("key"));

        _cluster.Machines.ToList().ForEach(machine => machine.Disk.Capacity = machine.Disk.Used + (Reserve / 4));
        _clock.RunUntil(_clock.Now + Timeout);
        Assert.Equal(ReplyStatus.DiskFull, Call(CallKind.Write, delete));
    }

    [Fact]
    public void Only_the_records_of_nodes_and_operators_may_use_the_whole_reserve()
    {
        Start(1);
        byte[] membership = new WriteBatchBuilder().Command().Put(SystemCatalog.MembershipKey, "silos"u8).Build();
        byte[] tokens = new WriteBatchBuilder().Command().Put("cluster/tokens"u8, "value"u8).Build();
        byte[] ofApplication = new WriteBatchBuilder().Command().Put("grains/cart/shop/7"u8, "value"u8).Build();
        Operation barrier = Operation.Put(SystemKeys.Barrier, new byte[8], TimeSpan.FromSeconds(8));
        Operation pause = Operation.Put(SystemKeys.Pause, Array.Empty<byte>());

        _cluster.Machines.ToList().ForEach(machine => machine.Disk.Capacity = machine.Disk.Used + (Reserve / 4));
        _clock.RunUntil(_clock.Now + Timeout);

        Assert.Equal(ReplyStatus.Ok, Call(CallKind.Write, membership, SystemCatalog.Group));
        Assert.Equal(ReplyStatus.Ok, Call(CallKind.Write, tokens, SystemCatalog.Group));
        Assert.Equal(ReplyStatus.Ok, Call(CallKind.Write, Step(pause)));
        Assert.Equal(ReplyStatus.Ok, Call(CallKind.Write, Step(barrier)));
        Assert.Equal(ReplyStatus.Ok, Call(CallKind.Write, Step(Operation.Delete(SystemKeys.Barrier))));
        Assert.Equal(ReplyStatus.DiskFull, Call(CallKind.Write, Step(pause, Operation.Put("key"u8.ToArray(), new byte[1]))));
        Assert.Equal(ReplyStatus.DiskFull, Call(CallKind.Write, ofApplication, SystemCatalog.Group));
        Assert.Equal(ReplyStatus.DiskFull, Call(CallKind.Write, membership));

        static byte[] Step(params Operation[] operations) =>
            WriteBatch.Encode([new Command([], operations) { Step = TransactionStep.Execute }]);
    }

    [Fact]
    public void A_move_of_slots_that_waits_for_space_can_be_cancelled()
    {
        _cluster = QuietCluster.Start(1, _clock, profile => profile with { Shards = 2, ReserveBytes = Reserve });
        _clock.RunUntil(_clock.Now + Timeout);
        uint source = _cluster.Catalog.GroupOf(SlotHash.SlotOf("key"u8))!.Value;
        _cluster.WriteUntilDone(_clock, source, new WriteBatchBuilder().Command().Put("key"u8, "value"u8).Build());
        _cluster.Machines.ToList().ForEach(machine => LeaveOnlyReserve(machine.Id));
        _cluster.Order(_clock, (catalog, _) => ShardPlan.Merge(catalog, source, into: 3 - source, id: 1));
        _clock.RunUntil(_clock.Now + Timeout);
        Assert.NotNull(_cluster.Catalog.NextMove);

        byte[] cancellation = SystemRecordBatch.Write(Encoding.UTF8.GetBytes(CancelledMove.Key), CancelledMove.Encode(1));
        Assert.Equal(ReplyStatus.Ok, Call(CallKind.Write, cancellation, SystemCatalog.Group));

        Assert.True(_clock.RunUntil(_clock.Now + Timeout, () => _cluster.Catalog.NextMove is null), "the move goes on");
        Assert.Equal(source, _cluster.Catalog.GroupOf(SlotHash.SlotOf("key"u8)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Writes_are_refused_and_reads_work_while_all_disks_are_full(int seed)
    {
        Start(seed);
        foreach (Machine machine in _cluster.Machines)
        {
            LeaveOnlyReserve(machine.Id);
        }

        Assert.True(
            _clock.RunUntil(_clock.Now + Timeout, () => Write() is ReplyStatus.DiskFull),
            $"nobody is told: {string.Join(' ', _answers)}"
        );
        _clock.RunUntil(_clock.Now + Timeout);
        Assert.Equal(ReplyStatus.DiskFull, Write());
        Assert.Equal(ReplyStatus.Ok, Call(CallKind.LinearizableQuery, QueryBatch.EncodeGets(["key"u8.ToArray()])));
        foreach (Machine machine in _cluster.Machines)
        {
            Empty(machine.Id);
        }

        AssertWritten();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public void A_follower_without_space_for_a_snapshot_waits_and_installs_it_later(int seed)
    {
        Machine behind = StartWithOneBehind(seed, flushRefusal: 1);
        _clock.RunUntil(_clock.Now + Timeout);
        AssertLives(behind);
        Assert.Equal(0, _coverage["node: snapshots installed"]);
        AssertWritten();

        Empty(behind.Id);
        AssertCatchesUp(behind);
        Assert.True(_coverage["node: snapshots installed"] > 0);
        AssertWritten();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public void A_follower_with_intermittent_free_space_keeps_running_and_catches_up(int seed)
    {
        Machine behind = StartWithOneBehind(seed, flushRefusal: 0.7);
        AssertCatchesUp(behind);
        AssertLives(behind);
        Empty(behind.Id);
        AssertWritten();
    }

    [Theory]
    [InlineData(1, 1.0)]
    [InlineData(2, 1.0)]
    [InlineData(3, 1.0)]
    [InlineData(1, 0.7)]
    [InlineData(2, 0.7)]
    [InlineData(3, 0.7)]
    public void A_follower_killed_repeatedly_while_its_snapshot_waits_for_space_loses_nothing(int seed, double flushRefusal)
    {
        Machine behind = StartWithOneBehind(seed, flushRefusal);
        for (int i = 0; i < 10; i++)
        {
            _clock.RunUntil(_clock.Now + (Timeout / 10));
            _cluster.ProcessDied(behind, "killed");
            Assert.True(_clock.RunUntil(_clock.Now + Timeout, () => behind.Process is { Alive: true }), "it does not start");
        }

        Empty(behind.Id);
        AssertCatchesUp(behind);
        AssertLives(behind);
        AssertWritten();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Reads_work_with_a_follower_that_waits_for_space_when_the_other_one_is_lost(int seed)
    {
        Machine behind = StartWithOneBehind(seed, flushRefusal: 1);
        _clock.RunUntil(_clock.Now + Timeout);
        int leader = LeaderOf(Group);
        Machine other = _cluster.Machines.Single(m => m.Id != leader && m != behind);
        other.KeptDown = true;
        _cluster.ProcessDied(other, "killed");
        _clock.RunUntil(_clock.Now + Timeout);
        Assert.Equal(leader, LeaderOf(Group));
        Assert.Equal(ReplyStatus.Ok, Call(CallKind.LinearizableQuery, QueryBatch.EncodeGets(["key"u8.ToArray()])));
        Empty(behind.Id);
        AssertWritten();
        AssertLives(behind);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_returning_member_needs_one_snapshot_however_much_is_written_during_the_transfer(int seed)
    {
        Machine behind = StartWithOneBehind(seed, flushRefusal: 0, p =>
            p with
            {
                CheckpointInterval = 50 * VirtualClock.Millisecond,
                Log = p.Log with { SegmentBytes = 64 << 10 },
                Network = LinkQuality.Good with { MinimumDelay = 20 * VirtualClock.Millisecond },
            }
        );
        int leader = LeaderOf(Group);
        for (int i = 0; i < 5_000; i++)
        {
            _cluster.Call(
                leader,
                CallKind.Write,
                Group,
                new WriteBatchBuilder().Command().Put("key"u8, BitConverter.GetBytes(i)).Build(),
                _ => { }
            );
            _clock.RunUntil(_clock.Now + VirtualClock.Millisecond);
        }

        AssertCatchesUp(behind);
        Assert.Equal(leader, LeaderOf(Group));
        Assert.InRange(_coverage["node: snapshots installed"], 1, _cluster.Groups.Count());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_node_with_a_full_disk_survives_a_raised_feature_level_and_follows_when_it_has_space(int seed)
    {
        Create(seed);
        Machine full = _cluster.Machines[0];
        Assert.True(_clock.RunUntil(Timeout, () => full.Process is { Alive: true } process && process.Core.Catalog.IsBootstrapped));
        Replica system = full.Process!.Core.Find(0)!;
        ulong bootstrapped = system.Status.LastIndex;

        // The log still had space for the entry that sets the level.
        Assert.True(_clock.RunUntil(_clock.Now + Timeout, () => system.Status.LastIndex > bootstrapped));
        Assert.Equal(0, full.Process.Core.Identity.Level);
        Fill(full.Id);
        _clock.RunUntil(_clock.Now + Timeout);
        AssertLives(full);
        Assert.All(_cluster.Machines, m => Assert.Equal(m == full ? 0 : FeatureLevels.Newest, m.Process!.Core.Identity.Level));

        Empty(full.Id);
        Assert.True(
            _clock.RunUntil(_clock.Now + Timeout, () => full.Process.Core.Identity.Level == FeatureLevels.Newest),
            "it never follows"
        );
        AssertLives(full);
    }

    /// <summary>
    /// Starts a cluster with a follower that needs a snapshot. Its disk has space for writes to memory but not for flushes.
    /// </summary>
    private Machine StartWithOneBehind(int seed, double flushRefusal, Func<ClusterProfile, ClusterProfile>? change = null)
    {
        change ??= p => p;
        Start(seed, p =>
            change(
                p with
                {
                    SnapshotInterval = 5,
                    CheckpointInterval = 300 * VirtualClock.Millisecond,
                    Log = p.Log with { SegmentBytes = 4096 },
                }
            )
        );
        int leader = LeaderOf(Group);
        Machine behind = _cluster.Machines.First(m => m.Id != leader);
        behind.KeptDown = true;
        _cluster.ProcessDied(behind, "killed");
        for (int i = 0; i < 100; i++)
        {
            AssertWritten();
        }

        _clock.RunUntil(_clock.Now + Timeout);
        _cluster.Do(leader, Group, loop => loop.Compact(loop.Log.LastIndex));
        behind.Store.FlushRefusal = flushRefusal;
        behind.KeptDown = false;
        _cluster.Start(behind);
        return behind;
    }

    private void AssertCatchesUp(Machine behind) =>
        Assert.True(
            _clock.RunUntil(_clock.Now + Timeout, () =>
                behind.Process is { Alive: true } process
                && process.Core.Find(Group)!.Status.Applied == _cluster.LeaderOf(Group, out _)?.Applied
            ),
            "it does not catch up"
        );

    private void AssertLives(Machine machine) =>
        Assert.Equal((0L, true), (_coverage["node: stopped by a full disk"], machine.Process is { Alive: true }));

    private void Start(int seed, Func<ClusterProfile, ClusterProfile>? change = null)
    {
        Create(seed, change);
        Assert.True(_clock.RunUntil(Timeout, () => _cluster.Groups.All(g => _cluster.LeaderOf(g, out _) is not null)));
        _clock.RunUntil(_clock.Now + Timeout);
        AssertWritten();
    }

    private void Create(int seed, Func<ClusterProfile, ClusterProfile>? change = null)
    {
        change ??= p => p;
        _cluster = QuietCluster.Start(seed, _clock, p => change(p with { Shards = 2, ReserveBytes = Reserve }), _coverage);
    }

    private int LeaderOf(uint group)
    {
        Assert.NotNull(_cluster.LeaderOf(group, out int leader));
        return leader;
    }

    private bool HasOtherLeader(int node) => _cluster.Groups.All(g => _cluster.LeaderOf(g, out int leader) is not null && leader != node);

    private void Fill(int node) => (_cluster[node].Disk.Capacity, _cluster[node].Store.Full) = (_cluster[node].Disk.Used, true);

    private void LeaveOnlyReserve(int node) => _cluster[node].Disk.Capacity = _cluster[node].Disk.Used + Reserve - 1;

    private void Empty(int node) =>
        (_cluster[node].Disk.Capacity, _cluster[node].Store.Full, _cluster[node].Store.FlushRefusal) = (long.MaxValue, false, 0);

    private void AssertWritten()
    {
        _answers.Clear();
        Assert.True(_clock.RunUntil(_clock.Now + Timeout, () => Write() == ReplyStatus.Ok), string.Join(' ', _answers));
    }

    private ReplyStatus? Write() => Call(CallKind.Write, new WriteBatchBuilder().Command().Put("key"u8, "value"u8).Build());

    /// <summary>Calls the leader; null: there is none, or it does not answer.</summary>
    private ReplyStatus? Call(CallKind kind, byte[] payload, uint group = Group)
    {
        ReplyStatus? status = null;
        if (_cluster.LeaderOf(group, out int leader) is not null)
        {
            _cluster.Call(leader, kind, group, payload, reply => status = reply.Status);
        }

        _clock.RunUntil(_clock.Now + (500 * VirtualClock.Millisecond), () => status is not null);
        _answers.Add(status ?? ReplyStatus.Unavailable);
        return status;
    }
}
