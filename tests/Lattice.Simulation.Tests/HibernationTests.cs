using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;
using Lattice.Simulation.Clients;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;
using Command = Lattice.Grains.Requests.Command;
using Operation = Lattice.Grains.Requests.Operation;

namespace Lattice.Simulation.Tests;

/// <summary>Idle groups neither tick nor send, and still react to everything that concerns them.</summary>
public sealed class HibernationTests
{
    private const uint Group = 1;
    private const int Leader = 2;
    private const int Follower = 3;

    private readonly VirtualClock _clock = new();
    private readonly Coverage _coverage = new();
    private SimulatedCluster _cluster = null!;

    private IEnumerable<Replica> DataReplicas => _cluster.Machines.SelectMany(m => m.Process?.Core.Replicas ?? []).Where(r => r.Group != 0);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Idle_groups_get_no_turns_while_another_group_is_busy(bool leases)
    {
        Start(leases, shards: 10);
        ReplicaStatus[] before = [.. DataReplicas.Where(r => r.Group != Group).Select(r => r.Status)];

        for (int i = 0; i < 20; i++)
        {
            Put();
            Pass(ms: 200 * i);
        }

        Assert.Equal<object>(before, DataReplicas.Where(r => r.Group != Group).Select(r => r.Status), ReferenceEqualityComparer.Instance);
    }

    [Fact]
    public void Inspecting_a_group_does_not_wake_it()
    {
        Start();
        _cluster.Do(Leader, Group, static loop => loop.GetStatus());

        Assert.False(_clock.RunUntil(_clock.Now + (5 * VirtualClock.Second), () => DataReplicas.Any(r => r.Watch is null)));
    }

    [Theory]
    [InlineData("killed", 400)]
    [InlineData("hung", 1_800)]
    [InlineData("restarted", 1_800)]
    [InlineData("partitioned", 1_800)]
    public void A_lost_leader_is_replaced_without_a_request(string how, int ms)
    {
        Start();
        ulong term = On(Leader).Status.Term;
        switch (how)
        {
            case "killed":
                _cluster.ProcessDied(_cluster[Leader], how);
                _cluster.Do(1, Group, static loop => loop.Raft.ReportPeerDown(Leader));
                _cluster.Do(Follower, Group, static loop => loop.Raft.ReportPeerDown(Leader));
                break;
            case "hung":
                _cluster[Leader].Process!.Pause();
                break;
            case "restarted":
                _cluster.ProcessDied(_cluster[Leader], how);
                _cluster.StartAll();
                break;
            default:
                Isolate(Leader);
                break;
        }

        Within(ms, () => _cluster.LeaderOf(Group, out _)?.Term > term);
    }

    [Fact]
    public void A_leader_without_a_majority_steps_down()
    {
        Start();
        Isolate(Leader);

        Within(ms: 2_000, () => On(Leader).Status.Role != RaftRole.Leader);
    }

    [Fact]
    public void A_lease_runs_out_during_hibernation()
    {
        Start(leases: true);
        Pass(ms: 1_000);
        Isolate(Leader);

        Assert.Equal(ReplyStatus.NotLeader, Read(Leader));
    }

    [Theory]
    [InlineData(Leader, false)]
    [InlineData(Leader, true)]
    [InlineData(Follower, false)]
    [InlineData(Follower, true)]
    public void A_read_does_not_wait_for_a_tick(int node, bool leases)
    {
        Start(leases);
        Pass(ms: 10_000);
        long began = _clock.Now;

        Assert.Equal(ReplyStatus.Ok, Read(node));
        Assert.InRange(_clock.Now - began, 0, 10 * VirtualClock.Millisecond);
    }

    [Fact]
    public void A_record_expires_on_time()
    {
        Start();
        Write(Operation.Put("key"u8.ToArray(), "value"u8.ToArray(), TimeSpan.FromSeconds(20)));
        Pass(ms: 15_000);
        Assert.NotNull(On(Leader).Watch);

        Within(ms: 6_000, () => On(Leader).Loop.State.NextExpiryMs is null);
    }

    [Fact]
    public void The_preferred_node_takes_the_group_over()
    {
        Start();
        WriteRecord(LeaderPreference.Key, new LeaderPreference { Node = Follower }.Encode());

        Within(ms: 5_000, () => On(Follower).Status.Role == RaftRole.Leader);
    }

    [Fact]
    public void The_group_follows_a_new_placement()
    {
        Start();
        WriteRecord(SystemCatalog.Key, _cluster.Catalog.Place(Group, [Leader, 1]).Encode());

        Within(ms: 5_000, () => _cluster[Follower].Process!.Core.Find(Group) is null);
    }

    [Fact]
    public void A_leader_with_a_full_disk_hands_the_group_over()
    {
        Start();
        _cluster[Leader].Disk.Capacity = 4 << 20;

        Within(ms: 2_000, () => _cluster.LeaderOf(Group, out int node) is not null && node != Leader);
    }

    [Fact]
    public void A_follower_that_lost_its_disk_gets_the_data_again()
    {
        Start();
        _cluster.PowerLost(_cluster[Follower], "and its disk");
        _cluster[Follower].Wipe();

        Within(ms: 30_000, () => DataReplicas.Count(r => r.Watch is not null && r.Status.Digest == On(Leader).Status.Digest) == 3);
    }

    [Fact]
    public void Idle_groups_release_the_log_at_one_checkpoint()
    {
        Start(shards: 20);
        while (_cluster[Leader].Process!.Core.Log.SegmentCount < 12)
        {
            Write(Operation.Put("key"u8.ToArray(), new byte[4_000]));
        }

        _cluster[Leader].Process!.Core.Checkpoints.Run();

        Within(ms: 100, () => DataReplicas.Where(r => r.Node == Leader).All(r => r.Status.FirstIndex >= r.Status.LastIndex));
    }

    private void Start(bool leases = false, int shards = 1)
    {
        _cluster = QuietCluster.Start(1, _clock, profile => profile with { Shards = shards, Replica = new ReplicaSettings
                {
                    LeaseReads = leases,
                }, ReserveBytes = 8 << 20, CheckpointInterval = 100_000 * VirtualClock.Second });
        Put();
        Within(ms: 30_000, () => DataReplicas.Count(r => r.Watch is not null) == 3 * shards);
        Pass(ms: leases ? 300 : 1_000);
        Assert.Equal(RaftRole.Leader, On(Leader).Status.Role);
    }

    private Replica On(int node) => _cluster[node].Process!.Core.Find(Group)!;

    private void Isolate(int node)
    {
        foreach (Machine other in _cluster.Machines)
        {
            _cluster.Network.Cut(node, other.Id);
            _cluster.Network.Cut(other.Id, node);
        }
    }

    private ReplyStatus? Read(int node)
    {
        ReplyStatus? status = null;
        _cluster.Call(node, CallKind.LinearizableQuery, Group, QueryBatch.EncodeGets(["key"u8.ToArray()]), reply => status = reply.Status);
        Within(ms: 5_000, () => status is not null);
        return status;
    }

    private void Put() => Write(Operation.Put("key"u8.ToArray(), "value"u8.ToArray()));

    private void Write(Operation operation) => _cluster.WriteUntilDone(_clock, Group, WriteBatch.Encode([new Command([], [operation])]));

    private void WriteRecord(string key, byte[] value) =>
        _cluster.WriteUntilDone(_clock, SystemCatalog.Group, SystemRecordBatch.Write(Encoding.UTF8.GetBytes(key), value));

    private void Pass(int ms) => _clock.RunUntil(_clock.Now + (ms * VirtualClock.Millisecond));

    private void Within(int ms, Func<bool> holds) =>
        Assert.True(_clock.RunUntil(_clock.Now + (ms * VirtualClock.Millisecond), holds), $"Not within {ms} ms.");
}
