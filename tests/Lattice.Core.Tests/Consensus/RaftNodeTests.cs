using Lattice.Core.Consensus;
using Lattice.Core.Tests.Consensus.Cluster;

namespace Lattice.Core.Tests.Consensus;

/// <summary>Edge cases of the API that scenarios cannot show.</summary>
public sealed class RaftNodeTests
{
    [Fact]
    public void A_single_voter_becomes_leader_only_when_its_own_vote_is_durable()
    {
        TestReplica replica = Lone();
        replica.Raft.Campaign();
        Assert.NotEqual(RaftRole.Leader, replica.Raft.Role);
        Assert.Equal(0, replica.Raft.Leader);
        Assert.Equal(ProposalStatus.NotLeader, replica.Raft.Propose("x"u8.ToArray(), out _));

        Run(replica);
        Assert.Equal(RaftRole.Leader, replica.Raft.Role);
        Assert.Equal(1, replica.Raft.Leader);
        Assert.Equal(2UL, replica.Raft.AppliedIndex);
    }

    [Fact]
    public void Entries_are_applied_only_when_they_are_durable()
    {
        TestReplica replica = Lone();
        replica.Raft.Campaign();
        Run(replica);
        Assert.Equal(ProposalStatus.Accepted, replica.Raft.Propose("x"u8.ToArray(), out LogPosition position));
        while (replica.Execute()) { }

        Assert.True(replica.Raft.AppliedIndex < position.Index);
        Run(replica);
        Assert.Equal(position.Index, replica.Raft.AppliedIndex);
    }

    [Fact]
    public void A_ready_without_work_is_not_returned()
    {
        TestReplica replica = Lone();
        replica.Raft.Campaign();
        Run(replica);
        Assert.False(replica.Raft.HasReady);
        replica.Raft.Tick();
        Assert.False(replica.Raft.HasReady);
    }

    [Fact]
    public void A_committed_entry_that_a_leader_would_replace_stops_the_replica()
    {
        TestReplica replica = Follower();
        replica.Raft.Step(Append(2, new LogPosition(1, 1), commit: 2, new Entry(2, 2, EntryKind.Command, "a"u8.ToArray())));
        Run(replica);
        Message other = Append(3, new LogPosition(1, 1), commit: 1, new Entry(2, 3, EntryKind.Command, "b"u8.ToArray()));
        Assert.Throws<InvariantViolationException>(() => replica.Raft.Step(other));
    }

    [Fact]
    public void A_replica_that_sees_two_leaders_in_one_term_stops()
    {
        TestReplica replica = Follower();
        replica.Raft.Step(
            new Message
            {
                Kind = MessageKind.Heartbeat,
                From = 2,
                FromIncarnation = 21,
                To = 1,
                Term = 5,
            }
        );
        Message second = new()
        {
            Kind = MessageKind.Heartbeat,
            From = 3,
            FromIncarnation = 31,
            To = 1,
            Term = 5,
        };
        InvariantViolationException violation = Assert.Throws<InvariantViolationException>(() => replica.Raft.Step(second));
        Assert.NotEmpty(violation.Why);
    }

    [Fact]
    public void An_acknowledgement_waits_for_the_disk_and_a_rejection_does_not()
    {
        TestReplica replica = Follower();
        var sent = new List<Message>();
        replica.Send = sent.Add;
        replica.Raft.Step(Append(2, new LogPosition(1, 1), commit: 1, new Entry(2, 2, EntryKind.Command, "a"u8.ToArray())));
        replica.Execute();
        Assert.Empty(sent);
        replica.SyncOne();
        Assert.Equal(2UL, Assert.Single(sent).Index);

        sent.Clear();
        replica.Raft.Step(Append(2, new LogPosition(9, 2), commit: 1));
        replica.Execute();
        Assert.True(Assert.Single(sent).Reject);
    }

    [Fact]
    public void A_vote_and_the_requests_of_a_candidate_wait_for_the_disk()
    {
        TestReplica replica = Follower();
        var sent = new List<Message>();
        replica.Send = sent.Add;
        replica.Raft.Step(
            new Message
            {
                Kind = MessageKind.Vote,
                From = 2,
                FromIncarnation = 21,
                To = 1,
                Term = 2,
                Index = 1,
                LogTerm = 1,
                HintIndex = 11,
            }
        );
        replica.Execute();
        Assert.Empty(sent);
        replica.SyncOne();
        Assert.False(Assert.Single(sent).Reject);

        sent.Clear();
        replica.Raft.Step(
            new Message
            {
                Kind = MessageKind.TimeoutNow,
                From = 2,
                FromIncarnation = 21,
                To = 1,
                Term = 2,
            }
        );
        replica.Execute();
        Assert.Equal(RaftRole.Candidate, replica.Raft.Role);
        Assert.Empty(sent);
        replica.SyncOne();
        Assert.Equal([2, 3], sent.Select(message => message.To));
    }

    [Fact]
    public void A_vote_is_granted_only_for_the_requested_incarnation()
    {
        TestReplica replica = Follower();
        var sent = new List<Message>();
        replica.Send = sent.Add;
        replica.Raft.Step(
            new Message
            {
                Kind = MessageKind.Vote,
                From = 2,
                FromIncarnation = 21,
                To = 1,
                Term = 2,
                Index = 1,
                LogTerm = 1,
                HintIndex = 12,
            }
        );
        Run(replica);
        Assert.True(Assert.Single(sent).Reject);
        Assert.Equal(1UL, replica.Raft.Term);
    }

    [Fact]
    public void A_late_pre_vote_reply_does_not_depose_a_leader()
    {
        TestReplica replica = Follower();
        replica.Raft.Step(
            new Message
            {
                Kind = MessageKind.Heartbeat,
                From = 2,
                FromIncarnation = 21,
                To = 1,
                Term = 5,
            }
        );
        replica.Raft.Step(
            new Message
            {
                Kind = MessageKind.PreVoteReply,
                From = 3,
                FromIncarnation = 31,
                To = 1,
                Term = 6,
            }
        );
        Assert.Equal((5UL, 2), (replica.Raft.Term, replica.Raft.Leader));

        // A rejection from a node in that term proves that the term has begun.
        replica.Raft.Step(
            new Message
            {
                Kind = MessageKind.PreVoteReply,
                From = 3,
                FromIncarnation = 31,
                To = 1,
                Term = 6,
                Reject = true,
            }
        );
        Assert.Equal((6UL, 0), (replica.Raft.Term, replica.Raft.Leader));
    }

    [Fact]
    public void A_snapshot_that_ends_within_the_log_is_not_needed()
    {
        TestReplica replica = Follower();
        replica.Raft.Step(
            Append(
                2,
                new LogPosition(1, 1),
                commit: 1,
                new Entry(2, 2, EntryKind.Command, default),
                new Entry(3, 2, EntryKind.Command, default)
            )
        );
        Run(replica);

        var sent = new List<Message>();
        replica.Send = sent.Add;
        Assert.True(replica.Raft.WantsSnapshot(new LogPosition(2, 4)));
        Assert.True(replica.Raft.WantsSnapshot(new LogPosition(9, 2)));

        // Entry 3 may have been acknowledged, so the log must not be reset to entry 2. The leader learns that the entry is here.
        Assert.False(replica.Raft.WantsSnapshot(new LogPosition(2, 2)));
        Run(replica);
        Assert.Equal(2UL, Assert.Single(sent).Index);
        Assert.Equal(2UL, replica.Raft.Commit);
    }

    [Fact]
    public void A_reply_to_a_read_of_an_earlier_process_is_ignored()
    {
        TestReplica replica = Follower();
        replica.Raft.Step(
            new Message
            {
                Kind = MessageKind.Heartbeat,
                From = 2,
                FromIncarnation = 21,
                To = 1,
                Term = 2,
            }
        );
        replica.Raft.ReadIndex(7);
        Run(replica);
        replica.Raft.Step(
            new Message
            {
                Kind = MessageKind.ReadIndexReply,
                From = 2,
                FromIncarnation = 21,
                To = 1,
                Term = 2,
                Index = 1,
                Context = 7,
                HintIndex = 99,
            }
        );
        Run(replica);
        Assert.Empty(replica.Reads);
    }

    [Fact]
    public void Options_out_of_range_are_refused()
    {
        var options = new RaftOptions
        {
            RecoveryGate = new TestHistories().GateOf(default),
            Node = 1,
            Incarnation = 1,
            Random = new FixedTimeouts(1),
            ElectionTicks = 1,
        };
        Assert.Throws<ArgumentException>(() => new RaftNode(options, new MemoryLog(), default, Configuration.Empty, 0));
    }

    [Fact]
    public void A_won_campaign_does_not_count_as_failed_and_an_unanswered_one_does()
    {
        TestReplica alone = Lone();
        alone.Raft.Campaign();
        Run(alone);
        Assert.Equal((1L, 0L), (alone.Raft.Campaigns, alone.Raft.FailedCampaigns));

        TestReplica cutOff = Follower();
        for (int tick = 0; tick < 200; tick++)
        {
            cutOff.Raft.Tick();
            Run(cutOff);
        }

        Assert.InRange(cutOff.Raft.FailedCampaigns, 3, 200);
        Assert.InRange(cutOff.Raft.Campaigns - cutOff.Raft.FailedCampaigns, 0, 1);
    }

    private static Message Append(ulong term, LogPosition previous, ulong commit, params Entry[] entries) =>
        new()
        {
            Kind = MessageKind.Append,
            From = 2,
            FromIncarnation = 21,
            To = 1,
            Term = term,
            Index = previous.Index,
            LogTerm = previous.Term,
            Commit = commit,
            Entries = entries,
        };

    private static TestReplica Lone() => TestReplica.StartVoter(1);

    private static TestReplica Follower() => TestReplica.StartVoter(1, 2, 3);

    private static void Run(TestReplica replica) => replica.ExecuteAll();
}
