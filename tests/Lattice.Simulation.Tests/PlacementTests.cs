using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Tracing;
using Lattice.Core.Verification;
using Lattice.Grains.Requests;
using Lattice.Simulation.Breaks;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>A group with three replicas that moves among six nodes.</summary>
public sealed class PlacementTests
{
    private const long Timeout = 60 * VirtualClock.Second;

    private readonly VirtualClock _clock = new();
    private readonly NoTakeover _stuck = new();
    private readonly SimulatedCluster _cluster;

    /// <summary>A node that follows, but does not take leadership over, as with a full disk.</summary>
    private sealed class NoTakeover : DeliberateBreak
    {
        public int Node { get; set; }

        /// <summary>Sees every message that is sent.</summary>
        public Action<Message>? Observer { get; set; }

        public override bool Drops(uint group, Message message)
        {
            Observer?.Invoke(message);
            return message.Kind == MessageKind.TimeoutNow && message.To == Node;
        }
    }

    public PlacementTests()
    {
        _cluster = QuietCluster.Start(1, _clock, profile => profile with { Nodes = 6, CacheSize = 1_000 }, rule: _stuck);
        Until(() => _cluster.Catalog.IsBootstrapped && _cluster.Machines.All(m => m.Process!.Core.Level >= 3), "the cluster is ready");
        Put("first");
        MoveTo(1, 2, 3);
    }

    [Fact]
    public void A_group_never_has_fewer_voters_while_all_of_them_are_replaced()
    {
        int fewest = int.MaxValue;
        Place(4, 5, 6);
        Until(
            () =>
            {
                fewest = Math.Min(fewest, _cluster.LeaderOf(1, out _)?.Configuration.Voters.Count ?? fewest);
                return IsOn(4, 5, 6);
            },
            "the group has moved"
        );

        Assert.Equal(3, fewest);
        Assert.Equal("first", Get(4));
    }

    [Fact]
    public void A_node_that_has_deleted_its_replica_answers_a_member_that_still_waits_for_its_digest()
    {
        MoveTo(1, 2, 4);
        Until(() => ReplicaOn(3) is null, "node 3 has deleted its replica");
        var answers = new List<Message>();
        _stuck.Observer = message => answers.AddRange(message is { Kind: MessageKind.Digest, From: 3 } ? [message] : []);
        var dispute = new Message
        {
            Kind = MessageKind.Digest,
            From = 2,
            To = 3,
            Index = 1_000_000,
            Context = DigestMessage.ReplyRequested,
            Reject = true,
        };
        var frame = new FrameWriter(1024);
        frame.Add(1, dispute);

        _cluster.Machines[2].Process!.Core.Receive(frame.Seal(2, new LamportClock(TimeProvider.System)));

        Message answer = Assert.Single(answers, message => message.Index == dispute.Index);
        Assert.Equal((2, 0UL, 0), (answer.To, answer.Context, answer.Data.Length));
    }

    [Fact]
    public void A_replica_that_returns_to_a_node_has_a_new_incarnation_and_no_cached_records()
    {
        MoveTo(1, 2, 4);
        ulong before = ReplicaOn(4)!.Loop.Incarnation;
        Assert.Equal("first", Get(4));

        MoveTo(1, 2, 3);
        Put("second");
        MoveTo(1, 2, 4);

        Assert.NotEqual(before, ReplicaOn(4)!.Loop.Incarnation);
        Assert.Equal("second", Get(4));
    }

    [Fact]
    public void A_node_keeps_its_replica_over_a_restart_while_the_successor_is_down()
    {
        Stop(4);
        Place(1, 2, 4);
        _clock.RunUntil(_clock.Now + (5 * VirtualClock.Second));
        _cluster[3].Process!.ShutDown();
        _clock.RunUntil(_clock.Now + (20 * VirtualClock.Second));

        Assert.Equal(RaftRole.Follower, ReplicaOn(3)?.Status.Role);
        Assert.Equal("first", Get(3));
    }

    [Fact]
    public void A_node_that_was_down_during_a_move_deletes_its_replica()
    {
        Stop(3);
        MoveTo(4, 5, 6);

        _cluster[3].KeptDown = false;
        _cluster.StartAll();

        Until(() => _cluster[3].Process!.Core.Identity.Generations.IsDeleted(1), "the replica is deleted");
        Assert.DoesNotContain(1U, _cluster[3].Process!.Core.Log.Groups);
    }

    [Fact]
    public void A_group_keeps_its_majority_by_removing_failed_voters_before_working_ones()
    {
        Stop(3);
        _clock.RunUntil(_clock.Now + (5 * VirtualClock.Second));

        MoveTo(1);

        Assert.Equal("first", Get(1));
    }

    [Fact]
    public void A_leaving_leader_chooses_another_successor_if_the_preferred_one_cannot_lead()
    {
        int leaving = _cluster.LeaderOf(_clock, 1);
        int[] nodes = [4, .. Enumerable.Range(1, 3).Where(node => node != leaving)];
        _stuck.Node = 4;

        MoveTo(nodes);

        Assert.Equal("first", Get(4));
    }

    [Fact]
    public void Nodes_without_a_replica_do_not_block_a_recovery()
    {
        foreach (int node in new[] { 1, 2 })
        {
            _cluster.PowerLost(_cluster[node], "and its disk");
            _cluster[node].Wipe();
        }

        Until(() => ReplicaOn(3)!.Status.NeedsDecision, "all nodes have answered");
        _cluster.Do(3, 1, replica => replica.Raft.ForceRecovery());

        Until(() => IsOn(1, 2, 3), "the group is recovered");
        Assert.Equal("first", Get(1));
    }

    [Fact]
    public void A_group_is_recovered_if_its_lost_voters_are_not_in_its_placement()
    {
        foreach (int node in new[] { 2, 3 })
        {
            Stop(node);
            _cluster[node].Wipe();
        }

        Place(1, 4, 5);
        _cluster[2].KeptDown = _cluster[3].KeptDown = false;
        _cluster.StartAll();
        _clock.RunUntil(_clock.Now + (20 * VirtualClock.Second));

        // After a restart, the lost voters have no reason of their own to create a replica.
        _cluster.Machines.ToList().ForEach(machine => _cluster.PowerLost(machine, "briefly"));

        Until(() => ReplicaOn(1)?.Status.NeedsDecision == true, "all nodes have answered");
        _cluster.Do(1, 1, replica => replica.Raft.ForceRecovery());
        Until(() => IsOn(1, 4, 5), "the group is recovered");
        Assert.Equal("first", Get(4));
    }

    private void Stop(int node)
    {
        _cluster[node].KeptDown = true;
        _cluster.PowerLost(_cluster[node], "for long");
    }

    private Replica? ReplicaOn(int node) => _cluster[node].Process?.Core.Find(1);

    private string Get(int node) => Encoding.UTF8.GetString(ReplicaOn(node)!.Loop.State.Get("key")!);

    private void Put(string value) =>
        _cluster.WriteUntilDone(
            _clock,
            1,
            WriteBatch.Encode([new Command([], [Operation.Put("key"u8.ToArray(), Encoding.UTF8.GetBytes(value))])])
        );

    private void Place(params int[] nodes) =>
        _cluster.WriteUntilDone(
            _clock,
            SystemCatalog.Group,
            SystemRecordBatch.Write(Encoding.UTF8.GetBytes(SystemCatalog.Key), _cluster.Catalog.Place(1, [.. nodes]).Encode())
        );

    private void MoveTo(params int[] nodes)
    {
        Place(nodes);
        Until(() => IsOn(nodes), $"the group is on the nodes {string.Join(' ', nodes)}");
    }

    private bool IsOn(params int[] nodes) =>
        _cluster.LeaderOf(1, out _) is { } leader
        && leader.Configuration.Voters.SetEquals(nodes)
        && _cluster.Machines.All(m => nodes.Contains(m.Id) ? ReplicaOn(m.Id)?.Status.Applied == leader.Applied : ReplicaOn(m.Id) is null);

    private void Until(Func<bool> holds, string what) => Assert.True(_clock.RunUntil(_clock.Now + Timeout, holds), $"Not in time: {what}");
}
