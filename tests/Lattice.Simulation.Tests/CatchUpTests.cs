using Lattice.Core.Replication;
using Lattice.Simulation.Clients;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Network;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>Members that fall behind in a group whose state is many times larger than its usual log.</summary>
public sealed class CatchUpTests
{
    private const int Records = 400;
    private const long Timeout = 120 * VirtualClock.Second;

    private readonly VirtualClock _clock = new();
    private readonly Coverage _coverage = new();
    private readonly Random _random = new(1);
    private readonly SimulatedCluster _cluster;
    private readonly Machine _behind;
    private int _written;

    public CatchUpTests()
    {
        _cluster = QuietCluster.Start(1, _clock, WithShortLog, _coverage);
        _clock.RunUntil(20 * VirtualClock.Second);
        Write(Records);
        _behind = _cluster[(Leader % 3) + 1];
        _behind.KeptDown = true;
        _cluster.ProcessDied(_behind, "killed");
    }

    private int Leader => _cluster.LeaderOf(_clock, 1);

    private ReplicaStatus OfLeader => _cluster[Leader].Process!.Core.Find(1)!.Status;

    private long Copies => _coverage["node: snapshots installed"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_absent_member_returns_without_a_copy_and_the_log_shrinks_again(bool changesLeader)
    {
        Write(Records / 2);
        if (changesLeader)
        {
            _cluster[Leader].KeptDown = true;
            _cluster.ProcessDied(_cluster[Leader], "killed");
        }

        Return(_behind);
        AssertCatchesUp();

        Assert.Equal(0, Copies);
        _cluster.Machines.Where(machine => machine.KeptDown).ToList().ForEach(Return);
        Assert.True(_clock.RunUntil(_clock.Now + Timeout, () => _cluster.LeaderOf(1, out _)?.LogBytes < 100_000));
    }

    [Fact]
    public void A_leader_that_is_elected_again_still_keeps_the_log_for_an_absent_member()
    {
        Write(Records / 4);
        (int leader, ulong term) = (Leader, OfLeader.Term);
        Machine other = _cluster.Machines.Single(machine => machine.Id != leader && machine != _behind);
        other.KeptDown = true;
        _cluster.ProcessDied(other, "killed");

        // With the longer log, only the former leader can win.
        _cluster.Call(leader, CallKind.Write, 1, new WriteBatchBuilder().Command().Put("key"u8, []).Build(), _ => { });
        _clock.RunUntil(_clock.Now + (10 * VirtualClock.Second));
        Return(other);
        Write(Records / 4);
        Assert.Equal((leader, true), (Leader, OfLeader.Term > term));

        Return(_behind);
        AssertCatchesUp();
        Assert.Equal(0, Copies);
    }

    [Fact]
    public void The_log_is_not_kept_once_a_copy_is_cheaper()
    {
        Write(Records * 3 / 2);
        _clock.RunUntil(_clock.Now + VirtualClock.Second);
        Assert.InRange(OfLeader.LogBytes, 0, 100_000);

        Return(_behind);
        AssertCatchesUp();

        Assert.Equal(1, Copies);
    }

    [Fact]
    public void The_log_for_an_absent_member_does_not_fill_the_disks()
    {
        _cluster.Machines.ToList().ForEach(machine => machine.Disk.Capacity = machine.Disk.Used + 1_000_000);

        Write(Records * 3 / 4);

        Assert.Equal(0, _coverage["node: log refused, disk full"]);
    }

    [Fact]
    public void A_copy_that_takes_longer_than_the_log_is_usually_kept_ends_in_a_member_that_has_caught_up()
    {
        Write(Records * 3 / 2);
        _cluster.Network.SetQuality(Leader, _behind.Id, LinkQuality.Good with { Bandwidth = 1_000_000 });
        Return(_behind);

        // Half of what the link carries. During the copy, that is fifteen times the usual log.
        Write(3 * Records);

        Assert.Equal(1, Copies);
        Assert.InRange(OfLeader.Commit - _behind.Process!.Core.Find(1)!.Status.Applied.Index, 0UL, 10UL);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_copy_outlasts_a_disk_that_is_slower_than_the_timeout_of_its_stream(bool isOfSender)
    {
        Write(Records * 3 / 2);
        ulong term = OfLeader.Term;
        (isOfSender ? _cluster[Leader] : _behind).CopyStepTime = 20 * VirtualClock.Second;
        Return(_behind);

        Write(10);
        Assert.Equal((0, term), (Copies, OfLeader.Term));

        AssertCatchesUp(5 * Timeout);
        Assert.Equal(1, Copies);
    }

    private static ClusterProfile WithShortLog(ClusterProfile profile) =>
        profile with
        {
            Replica = new(),
            Log = profile.Log with { SegmentBytes = 16 << 10 },
            SnapshotInterval = 5,
            CheckpointInterval = 100 * VirtualClock.Millisecond,
            MemTableBytes = 1 << 20,
            SyncTime = 100,
        };

    /// <summary>Writes records of 5 kB, a hundred a second.</summary>
    private void Write(int count)
    {
        byte[] value = new byte[5_000];
        for (int i = 0; i < count; i++)
        {
            _random.NextBytes(value);
            byte[] key = [(byte)'k', .. BitConverter.GetBytes(_written++ % Records)];
            _cluster.WriteUntilDone(_clock, 1, new WriteBatchBuilder().Command().Put(key, value).Build());
            _clock.RunUntil(_clock.Now + (10 * VirtualClock.Millisecond));
        }
    }

    private void Return(Machine machine)
    {
        machine.KeptDown = false;
        _cluster.Start(machine);
    }

    private void AssertCatchesUp(long within = Timeout) =>
        Assert.True(
            _clock.RunUntil(_clock.Now + within, () =>
                _behind.Process!.Core.Find(1)!.Status.Applied == _cluster.LeaderOf(1, out _)?.Applied
            ),
            "it does not catch up"
        );
}
