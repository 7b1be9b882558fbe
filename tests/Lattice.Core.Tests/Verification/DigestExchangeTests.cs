using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.Verification;

namespace Lattice.Core.Tests.Verification;

/// <summary>Scenarios in which replicas exchange digests; node 1 is the leader.</summary>
public class DigestExchangeTests
{
    [Fact]
    public void Replicas_that_agree_continue_and_report_the_agreed_index()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        for (ulong index = 1; index <= 5; index++)
        {
            net.CommitOnLeader(1, 'a', index);
            net.DeliverAll();
            Assert.True(net.Execute(2, 'a', index));
            Assert.True(net.Execute(3, 'a', index));
        }

        Assert.Equal((VerificationState.Agrees, 5UL), (net[2].State, net[2].AgreedIndex));
        Assert.True(net[1].MayServe && net[2].MayServe && net[3].MayServe);
    }

    [Fact]
    public void A_follower_in_the_minority_stops_before_the_commit_if_it_knows_the_others_digests()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        net.CommitOnLeader(1, 'a', 1);
        net.DeliverAll();
        Assert.True(net.Execute(2, 'a', 1));
        Assert.False(net.Execute(3, 'b', 1), "It knows that the leader has something else.");
        Assert.False(net[3].MayServe);
        Divergence found = Assert.Throws<StateDivergenceException>(net.DeliverAll).Divergence;
        Assert.Equal((DivergenceKind.PeerDigest, DivergencePhase.Exchange, new LogPosition(1, 1)), (found.Kind, found.Phase, found.Entry));
        Assert.Equal(
            [
                new ReplicaDigest(1, 1, ExchangeNetwork.Digest('a', 1)),
                new ReplicaDigest(2, 1, ExchangeNetwork.Digest('a', 1)),
                new ReplicaDigest(3, 1, ExchangeNetwork.Digest('b', 1)),
            ],
            found.Digests.OrderBy(d => d.Node)
        );
    }

    [Fact]
    public void A_follower_in_the_minority_that_committed_too_early_stops_at_the_first_message()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        Assert.True(net.Execute(3, 'b', 1), "Nobody has told it anything yet.");
        Assert.True(net.Execute(2, 'a', 1));
        net.CommitOnLeader(1, 'a', 1);
        Assert.Equal(3, Throws(net));
        Assert.Equal(VerificationState.Agrees, net[2].State);
    }

    [Fact]
    public void A_difference_overwritten_by_later_entries_is_detected()
    {
        // The differing record was overwritten by an entry that the leader applied in the same batch.
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        net.Execute(2, 'a', 1, 2, 3);
        net.Execute(3, 'a', 1);
        net.Execute(3, 'b', 2);
        net.Execute(3, 'a', 3);
        net.CommitOnLeader(1, 'a', 1, 2, 3);
        Assert.Equal(3, Throws(net));
    }

    [Fact]
    public void A_replica_whose_entry_the_others_have_replaced_reports_lost_entries_and_not_a_fault_of_its_own()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        net.Execute(3, 'b', 1);
        net.Deliver(DigestMessage(from: 1, to: 3, letter: 'a', index: 1) with { LogTerm = 2 });

        var lost = Assert.Throws<InvariantViolationException>(() =>
            net.Deliver(DigestMessage(from: 2, to: 3, letter: 'a', index: 1) with { LogTerm = 2 })
        );

        Assert.Equal(Invariant.CommittedEntryKept, lost.Rule);
        Assert.Contains("Keep a copy of its data directory", lost.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_leader_in_the_minority_stops()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        net.Execute(2, 'a', 1);
        net.Execute(3, 'a', 1);
        net.CommitOnLeader(1, 'b', 1);
        Assert.Equal(1, Throws(net));
    }

    [Fact]
    public void A_difference_between_two_of_three_stays_undecided_until_the_third_returns()
    {
        ExchangeNetwork net = TwoThatDiffer();
        Assert.Equal((VerificationState.Arbitrating, VerificationState.Arbitrating), (net[1].State, net[2].State));
        Assert.False(net[1].MayServe || net[1].MayApply || net[2].MayServe || net[2].MayApply);
        for (int i = 0; i <= ExchangeNetwork.TimeoutTicks; i++)
        {
            TickAndDeliver(net, 1, 2);
        }

        Assert.Equal((VerificationState.NoMajority, VerificationState.NoMajority), (net[1].State, net[2].State));

        // Node 3 returns without data and catches up from the log.
        net.IsDown(3, false);
        TickAndDeliver(net, 1, 2);
        Assert.Equal(VerificationState.NoMajority, net[1].State);
        net.Execute(3, 'a', 1);
        Assert.Equal(2, Throws(net));
        Assert.Equal((VerificationState.Agrees, VerificationState.Agrees), (net[1].State, net[3].State));
        Assert.True(net[1].MayApply);
    }

    [Fact]
    public void A_member_that_has_not_reached_the_entry_does_not_block_the_decision()
    {
        // Two of four nodes agree against one. The fourth cannot reach the entry before the difference is resolved.
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3, 4).BeginAll();
        net.Execute(2, 'a', 1);
        net.Execute(3, 'b', 1);
        net.CommitOnLeader(1, 'a', 1);
        Assert.Equal(3, Throws(net));
        Assert.True(net[1].MayServe && net[2].MayServe);
    }

    [Fact]
    public void All_replicas_stop_applying_when_all_three_differ()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        net.CommitOnLeader(1, 'a', 1);
        net.Execute(2, 'b', 1);
        net.Execute(3, 'c', 1);
        for (int i = 0; i <= ExchangeNetwork.TimeoutTicks + 1; i++)
        {
            TickAndDeliver(net, 1, 2, 3);
        }

        foreach (int node in new[] { 1, 2, 3 })
        {
            Assert.Equal(VerificationState.NoMajority, net[node].State);
            Assert.False(net[node].MayServe || net[node].MayApply);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Digests_of_another_incarnation_are_ignored(bool isToldBefore)
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        net.Begin(3, incarnation: 999);
        Message wrong = DigestMessage(from: 3, to: 1, letter: 'b', index: 1) with { FromIncarnation = 999 };
        if (isToldBefore)
        {
            net.Deliver(wrong);
        }

        net.CommitOnLeader(1, 'a', 1);
        net.Deliver(wrong);
        Assert.Equal(VerificationState.Agrees, net[1].State);
        Assert.Equal(0UL, net[1].AgreedIndex);
        net.Deliver(DigestMessage(from: 3, to: 1, letter: 'a', index: 1) with { FromIncarnation = 999 });
        Assert.Equal(0UL, net[1].AgreedIndex);
    }

    [Fact]
    public void Early_digests_of_a_node_that_is_no_longer_a_member_are_ignored()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        net.Deliver(DigestMessage(from: 3, to: 1, letter: 'b', index: 1));
        net.Members = ExchangeNetwork.Voters(1, 2) with { Removed = [3] };
        Assert.True(net.Execute(1, 'a', 1));
    }

    [Fact]
    public void A_replica_with_an_unknown_incarnation_judges_no_replica_not_even_itself()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        net.Begin(3, applied: 1, letter: 'b', incarnation: 999);
        net.Execute(2, 'a', 1);
        net.CommitOnLeader(1, 'a', 1);
        net.DeliverAll();
        TickAndDeliver(net, 1, 2, 3);
        Assert.Equal((VerificationState.Agrees, VerificationState.Unproven), (net[1].State, net[3].State));
    }

    [Fact]
    public void A_single_voter_needs_no_confirmation()
    {
        ExchangeNetwork net = new ExchangeNetwork(1).BeginAll(applied: 9);
        Assert.False(net[1].MayServe);
        net.Tick(1);
        Assert.Equal((VerificationState.Agrees, true), (net[1].State, net[1].MayServe));
        Assert.True(net.Execute(1, 'a', 10));
        Assert.Empty(net.Messages);
    }

    [Fact]
    public void A_replica_that_starts_with_a_state_serves_only_after_another_one_confirms_it()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll(applied: 9);
        Assert.Equal((VerificationState.Unproven, false), (net[2].State, net[2].MayServe));
        Assert.True(net[2].MayApply);
        net.Tick(2);
        net.DeliverAll();
        Assert.Equal((VerificationState.Agrees, true, 9UL), (net[2].State, net[2].MayServe, net[2].AgreedIndex));
    }

    [Fact]
    public void A_replica_without_replies_reports_that_and_stays_unconfirmed()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll(applied: 9);
        for (int i = 0; i < 1_000; i++)
        {
            net.Tick(2);
        }

        Assert.True(net[2].HasNoComparablePeer(net.Members));
        Assert.Equal((VerificationState.Unproven, false), (net[2].State, net[2].MayServe));
        net.DeliverAll();
        Assert.True(net[2].MayServe && !net[2].HasNoComparablePeer(net.Members));
    }

    [Fact]
    public void A_leader_with_the_only_copy_of_the_state_does_not_wait_for_confirmation()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll(applied: 9);
        net[1].NeedsSnapshot(2);
        Assert.False(net[1].HasNoComparablePeer(net.Members), "The third may have an entry in common with it.");
        net[1].NeedsSnapshot(3);
        Assert.True(net[1].HasNoComparablePeer(net.Members));
        Assert.Equal(VerificationState.Unproven, net[1].State);

        // Another node became leader since, and the others got the state from it.
        net[1].LeadershipLost();
        Assert.False(net[1].HasNoComparablePeer(net.Members));
    }

    [Fact]
    public void A_leader_whose_members_lost_everything_does_not_wait_for_confirmation()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll(applied: 9);
        net[1].Joins(2, asIncarnation: 999, net.Members);
        net[1].Joins(3, ExchangeNetwork.IncarnationOf(3), net.Members);
        Assert.False(net[1].HasNoComparablePeer(net.Members), "The third has lost nothing: it is accepted as what it is.");
        net[1].Joins(3, asIncarnation: 998, net.Members);
        Assert.True(net[1].HasNoComparablePeer(net.Members));
    }

    [Fact]
    public void A_restarted_leader_keeps_waiting_for_confirmation_while_a_member_has_an_open_difference()
    {
        ExchangeNetwork net = TwoThatDiffer();
        net.Begin(2, applied: 99, letter: 'b');
        for (int i = 0; i < 1_000; i++)
        {
            net.Tick(1);
            net.Tick(2);
            net.DeliverAll();
        }

        Assert.Equal(VerificationState.NoMajority, net[1].State);
        Assert.False(net[2].HasNoComparablePeer(net.Members));
    }

    [Fact]
    public void An_undecidable_difference_is_dropped_when_the_other_side_lost_its_data()
    {
        ExchangeNetwork net = TwoThatDiffer();
        net[1].Joins(3, asIncarnation: 999, net.Members);
        Assert.Equal((VerificationState.Arbitrating, false), (net[1].State, net[1].MayApply));

        // The operator rebuilds node 2, so its earlier digests no longer count against node 1.
        net[1].Joins(2, asIncarnation: 998, net.Members);
        Assert.True(net[1].MayApply && net[1].HasNoComparablePeer(net.Members));
        Assert.Equal((VerificationState.Unproven, false), (net[1].State, net[1].MayServe));
    }

    [Fact]
    public void A_replica_whose_second_execution_matches_the_others_was_wrong_the_first_time()
    {
        ExchangeNetwork net = TwoThatDiffer();
        Assert.False(net.Execute(2, 'c', 1), "Nobody has that: it stays undecided.");
        Divergence found = Assert.Throws<StateDivergenceException>(() => net.Execute(2, 'a', 1)).Divergence;
        Assert.Equal((DivergenceKind.PeerDigest, false), (found.Kind, found.Checks.ExecutionRepeatedAgrees));
        Assert.Equal(
            [new ReplicaDigest(2, 1, ExchangeNetwork.Digest('b', 1)), new ReplicaDigest(1, 1, ExchangeNetwork.Digest('a', 1))],
            found.Digests
        );
        Assert.False(net.Execute(1, 'a', 1), "Node 1 repeats what it did, and waits.");
    }

    [Fact]
    public void A_compared_outcome_is_not_replaced_by_an_uncompared_one()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        Assert.True(net.Execute(1, 'a', 1));

        // The entry is executed again because the volume was full.
        Assert.True(net.Execute(1, 'a', 1));
        Assert.Throws<StateDivergenceException>(() => net.Execute(1, 'b', 1));
    }

    [Fact]
    public void A_replica_whose_applied_index_is_ahead_of_its_data_stops_before_it_serves()
    {
        // The state claims to be at entry 9 but is that of entry 7, so its digests never match those of the other replicas.
        ExchangeNetwork net = new(1, 2, 3);
        net.Begin(1);
        net.CommitOnLeader(1, 'a', 1, 2, 3, 4, 5, 6, 7, 8, 9, 10);
        net.Begin(2);
        net.Execute(2, 'a', 1, 2, 3, 4, 5, 6, 7, 8, 9, 10);
        net.Messages.Clear();
        net.Begin(3, applied: 9, letter: 'x');
        Assert.False(net[3].MayServe);
        net.Tick(3);
        Assert.Equal(3, Throws(net));
    }

    [Fact]
    public void Replicas_find_a_common_entry_even_if_one_is_far_ahead_and_dropped_the_others_last_one()
    {
        ExchangeNetwork net = new(1, 2, 3);
        ulong[] entries = [.. Enumerable.Range(1, 9_000).Select(i => (ulong)i)];
        net.Begin(1);
        net.Begin(2);
        net.CommitOnLeader(1, 'a', entries);
        net.Execute(2, 'a', entries);
        net.Messages.Clear();
        net.Begin(3, applied: 5);
        TickAndDeliver(net, 3);
        Assert.Equal((VerificationState.Unproven, false), (net[3].State, net[3].MayServe));

        // Applying the log brings it to an index whose digests the others know.
        net.Execute(3, 'a', entries[5..]);
        TickAndDeliver(net, 3);
        Assert.Equal((VerificationState.Agrees, true, 9_000UL), (net[3].State, net[3].MayServe, net[3].AgreedIndex));
    }

    [Fact]
    public void A_follower_that_is_always_far_behind_is_still_compared()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        ulong agreed = 0;
        for (ulong index = 1; index <= 1_000; index++)
        {
            net.CommitOnLeader(1, 'a', index);
            net.DeliverAll();
            if (index > 200)
            {
                Assert.True(net.Execute(2, 'a', index - 200));
                Assert.True(index - 200 - net[2].AgreedIndex <= 300);
                agreed = net[2].AgreedIndex;
            }
        }

        Assert.True(agreed > 500, $"agreed up to {agreed}");
    }

    [Fact]
    public void A_lost_digest_is_requested_again_even_without_new_writes()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        net.CommitOnLeader(1, 'a', 1);
        net.Messages.Clear();
        net.Execute(2, 'a', 1);
        net.Execute(3, 'b', 1);
        Assert.Throws<StateDivergenceException>(() =>
        {
            for (int i = 0; i < 4; i++)
            {
                TickAndDeliver(net, 3);
            }
        });
    }

    [Fact]
    public void A_leader_learns_that_the_others_agree_and_stops_sending()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        net.CommitOnLeader(1, 'a', 1);
        net.DeliverAll();
        net.Execute(2, 'a', 1);
        net.Execute(3, 'a', 1);
        for (int i = 0; i < 4; i++)
        {
            TickAndDeliver(net, 1, 2, 3);
        }

        Assert.Equal(1UL, net[1].AgreedIndex);
        net.Tick(1);
        net.Tick(2);
        net.Tick(3);
        Assert.Empty(net.Messages);
    }

    [Fact]
    public void Repeated_late_and_reordered_messages_change_nothing()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        List<Message> told = [];
        for (ulong index = 1; index <= 4; index++)
        {
            net.CommitOnLeader(1, 'a', index);
            told.AddRange(net.Messages.Where(m => m.To == 2));
            net.Messages.Clear();
        }

        foreach (Message message in told.AsEnumerable().Reverse().Concat(told).Concat(told))
        {
            net.Deliver(message);
        }

        Assert.True(net.Execute(2, 'a', 1, 2, 3, 4));
        foreach (Message message in told.Concat(told))
        {
            net.Deliver(message);
        }

        Assert.Equal((VerificationState.Agrees, 4UL), (net[2].State, net[2].AgreedIndex));
        Assert.Empty(net.Messages);
    }

    [Fact]
    public void The_same_replica_stops_whatever_the_order_of_the_replies()
    {
        for (int seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            int wrong = random.Next(1, 4);
            ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
            List<int> stopped = [];
            List<(int Node, bool Leads)> executions = [(1, true), (2, false), (3, false)];
            for (int step = 0; step < 400 && stopped.Count == 0; step++)
            {
                try
                {
                    int choice = random.Next(4);
                    if (choice == 0 && executions.Count > 0)
                    {
                        (int node, bool leads) = executions[random.Next(executions.Count)];
                        executions.Remove((node, leads));
                        char letter = node == wrong ? 'b' : 'a';
                        if (leads)
                        {
                            net.CommitOnLeader(node, letter, 1);
                        }
                        else
                        {
                            net.Execute(node, letter, 1);
                        }
                    }
                    else if (choice == 1)
                    {
                        net.Tick(random.Next(1, 4));
                    }
                    else if (net.Messages.Count > 0)
                    {
                        Message message = net.Messages[random.Next(net.Messages.Count)];
                        if (random.Next(5) > 0)
                        {
                            net.Messages.Remove(message);
                        }

                        if (random.Next(5) > 0)
                        {
                            net.Deliver(message);
                        }
                    }
                }
                catch (StateDivergenceException e)
                {
                    Assert.Equal(ExchangeNetwork.Digest('b', 1), e.Divergence.Digests[0].Digest);
                    stopped.Add(e.Divergence.Digests[0].Node);
                }
            }

            Assert.Equal([wrong], stopped);
        }
    }

    [Fact]
    public void In_a_joint_configuration_the_replicas_of_both_halves_exchange_digests()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3, 4).BeginAll();
        net.Members = net.Members with { Voters = [1, 2, 4], OutgoingVoters = [1, 2, 3] };
        net.CommitOnLeader(1, 'a', 1);
        net.Execute(2, 'a', 1);
        net.Execute(3, 'b', 1);
        net.Execute(4, 'a', 1);
        Assert.Equal(3, Throws(net));
    }

    [Fact]
    public void A_learner_that_differs_stops_and_the_voters_continue()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3, 4).BeginAll();
        net.Members = net.Members with { Voters = [1, 2, 3], Learners = [4] };
        net.Execute(2, 'a', 1);
        net.Execute(3, 'a', 1);
        net.Execute(4, 'b', 1);
        net.CommitOnLeader(1, 'a', 1);
        Assert.Equal(4, Throws(net));
        net.DeliverAll();
        Assert.True(net[1].MayServe && net[2].MayServe && net[3].MayServe);
    }

    [Fact]
    public void A_new_snapshot_ends_an_undecided_difference()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        net.IsDown(3, true);
        net.CommitOnLeader(1, 'a', 1);
        net.DeliverAll();
        net.Execute(2, 'b', 1);
        Assert.False(net[2].MayApply);
        net[2].Begin(new LogPosition(5, 1), ExchangeNetwork.Digest('a', 5), isNew: true);
        Assert.True(net[2].MayApply && net[2].MayServe);
    }

    [Fact]
    public void A_difference_at_an_entry_that_a_member_dropped_is_found_again_at_the_next_one()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        net.Begin(3, applied: 5);
        net.Execute(2, 'b', 1);
        net.CommitOnLeader(1, 'a', 1);
        net.DeliverAll();
        TickAndDeliver(net, 1, 2);
        Assert.Equal((true, false), (net[2].MayApply, net[2].MayServe));
        net.Execute(3, 'a', 6);
        net.Execute(2, 'b', 2, 3, 4, 5, 6);
        net.CommitOnLeader(1, 'a', 2, 3, 4, 5, 6);
        Assert.Equal(2, Throws(net));
    }

    [Fact]
    public void A_difference_with_members_that_lost_their_state_does_not_block_a_replica_that_is_behind()
    {
        // Two against two, so there is no majority. The others then returned with new incarnations, but this node learns that
        // only from entries that it may not apply.
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3, 4).BeginAll();
        net.Execute(1, 'b', 1);
        net.Execute(2, 'b', 1);
        net.Execute(3, 'a', 1);
        net.Execute(4, 'a', 1);
        net.CommitOnLeader(3, 'a', 1);
        net.DeliverAll();
        Assert.False(net[4].MayApply);
        foreach (int node in (int[])[1, 2])
        {
            net.IsDown(node, true);
            net[4]
                .Receive(
                    new Message
                    {
                        Kind = MessageKind.Digest,
                        From = node,
                        FromIncarnation = ExchangeNetwork.IncarnationOf(node) + 1,
                        To = 4,
                        Index = 1,
                    },
                    net.Members
                );
        }

        Assert.Equal((true, false), (net[4].MayApply, net[4].MayServe));
    }

    [Fact]
    public void The_digests_and_requests_that_a_replica_keeps_are_bounded()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        for (ulong index = 1; index <= 10_000; index++)
        {
            net.Deliver(DigestMessage(from: 1, to: 2, letter: 'a', index) with { Context = 1 });
            net.Deliver(DigestMessage(from: 1, to: 2, letter: 'a', index: 20_000) with { Context = 1 });
        }

        net.Messages.Clear();
        net.Execute(2, 'a', [.. Enumerable.Range(1, 20_000).Select(i => (ulong)i)]);
        Assert.InRange(net.Messages.Count, 1, 64);
        Assert.Equal(net.Messages.Count, net.Messages.DistinctBy(m => (m.To, m.Index)).Count());
    }

    private static Message DigestMessage(int from, int to, char letter, ulong index)
    {
        byte[] data = new byte[16];
        System.Buffers.Binary.BinaryPrimitives.WriteUInt128LittleEndian(data, ExchangeNetwork.Digest(letter, index));
        return new Message
        {
            Kind = MessageKind.Digest,
            From = from,
            FromIncarnation = ExchangeNetwork.IncarnationOf(from),
            To = to,
            Index = index,
            LogTerm = 1,
            Data = data,
        };
    }

    /// <summary>Node 1 leads and differs from node 2 after entry 1; node 3 is down.</summary>
    private static ExchangeNetwork TwoThatDiffer()
    {
        ExchangeNetwork net = new ExchangeNetwork(1, 2, 3).BeginAll();
        net.IsDown(3, true);
        net.CommitOnLeader(1, 'a', 1);
        net.DeliverAll();
        Assert.False(net.Execute(2, 'b', 1));
        net.DeliverAll();
        return net;
    }

    private static void TickAndDeliver(ExchangeNetwork net, params int[] nodes)
    {
        foreach (int node in nodes)
        {
            net.Tick(node);
        }

        net.DeliverAll();
    }

    /// <summary>Delivers messages until a replica stops, and returns its node. The other replicas get the remaining messages.</summary>
    private static int Throws(ExchangeNetwork net)
    {
        Divergence found = Assert.Throws<StateDivergenceException>(net.DeliverAll).Divergence;
        int node = found.Digests[0].Node;
        net.IsDown(node, true);
        net.DeliverAll();
        return node;
    }
}
