using System.Collections.Concurrent;
using Lattice.Client;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Tracing;
using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Faults;
using Lattice.Simulation.Runtime;
using Xunit.Abstractions;

namespace Lattice.Simulation.Tests;

/// <summary>
/// Clusters with corrupted memory and disks. A run fails if a corruption reaches a client or another node, if it remains
/// undetected at the end, or if there is a false alarm.
/// </summary>
public sealed class CorruptionTests(ITestOutputHelper output)
{
    [Fact]
    [Full(Part.Simulator)]
    public void Corruptions_in_a_few_seeds_are_detected_before_they_do_harm() =>
        Assert.Contains(CorruptionSummary.Of(Run(first: 501, count: 10)), c => c.Noticed > 0);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_linearizable_read_never_returns_a_value_that_only_the_leader_computed(int seed)
    {
        const uint Group = 1;
        var clock = new VirtualClock();
        SimulatedCluster cluster = QuietCluster.Start(seed, clock, p => p with { Replica = p.Replica with { LeaseReads = false } });
        cluster.WriteUntilDone(clock, Group, new WriteBatchBuilder().Command().Put("key"u8, "first"u8).Build());
        Machine leader = cluster[cluster.LeaderOf(clock, Group)];
        leader.Corruption = new Corruption(CorruptionKinds.Command, () => false);
        cluster.Do(leader.Id, Group, loop => loop.Faults.Inject(FaultKind.Command, new Random(seed)));
        var seen = new HashSet<string>();
        Read();
        cluster.Call(leader.Id, Clients.CallKind.Write, Group, new WriteBatchBuilder().Command().Put("key"u8, "other"u8).Build(), _ => { });

        Assert.True(clock.RunUntil(clock.Now + (10 * VirtualClock.Second), () => leader.Corruption is null), "the leader goes on");
        Assert.Equal(["first"], seen);

        void Read() =>
            leader.Process?.Enter(() =>
                leader
                    .Process.Core.Find(Group)!
                    .Query(QueryBatch.EncodeGets(["key"u8.ToArray()]), linearizable: true, outcome =>
                    {
                        if (!outcome.Result.IsEmpty)
                        {
                            seen.Add(System.Text.Encoding.UTF8.GetString(QueryBatch.DecodeGets(outcome.Result)[0]!.Value.Span));
                            Read();
                        }
                    })
            );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_watch_never_gets_a_value_that_only_a_follower_computed(bool leaseReads)
    {
        var s = new ClientScenario(settings => settings with { LeaseReads = leaseReads });
        s.Run(() => s.Client.GetWatchTokenAsync(KeyRange.Prefix("k/")));
        uint group = s.GroupOf("k/1");
        int leader = s.Cluster.LeaderOf(s.Clock, group);
        Machine follower = s.Cluster.Machines.First(m => m.Id != leader);
        s.Run(() => s.DelayAsync(500));
        Replica replica = follower.Process!.Core.Find(group)!;
        var query = new ChangeQuery("k/"u8.ToArray(), replica.Loop.State.Revision + 1)
        {
            Cluster = s.Cluster.Catalog.ClusterId,
            WaitMs = 2_000,
            Ranges = [("k/"u8.ToArray(), default)],
        };
        Outcome? answer = null;
        follower.Process.Enter(() => replica.Query(query.Encode(), linearizable: false, outcome => answer = outcome));
        follower.Corruption = new Corruption(CorruptionKinds.Command, () => false);
        s.Cluster.Do(follower.Id, group, loop => loop.Faults.Inject(FaultKind.Command, new Random(1)));

        // The digests come after the commit.
        s.Dropped = MessageKind.Digest;
        s.Run(() => s.Client.PutAsync("k/1", "right"));
        s.Until(() => replica.Loop.State.Revision >= query.From);
        s.Dropped = null;
        s.Until(() => follower.Corruption is null);

        Assert.NotEqual(OutcomeKind.Done, answer?.Kind);
    }

    [Fact]
    [Full(Part.Simulator)]
    public void Every_corruption_is_detected_before_it_does_harm()
    {
        Coverage coverage = Run(first: 1, count: 120);
        IReadOnlyList<CorruptionCount> counts = CorruptionSummary.Of(coverage);
        Assert.All(counts, c => Assert.True(c.Injected > 0, c.Kind));
        Assert.All(counts, c => Assert.True(c.IsComplete, $"{c}"));

        // Entries that are applied everywhere are not read again. Corrupted entries have a test of their own.
        Assert.All(counts.Where(c => c.Kind != CorruptionKinds.EntryBit).GroupBy(c => c.Part), part =>
            Assert.Equal(1.0, CorruptionSummary.Rate(part))
        );
    }

    [Fact]
    [Full(Part.Simulator)]
    public void An_applied_index_ahead_of_the_data_is_detected_before_any_read()
    {
        Coverage coverage = Run(first: 2_001, count: 40, CorruptionKinds.AppliedIndex);
        CorruptionCount count = CorruptionSummary.Of(coverage).Single(c => c.Kind == CorruptionKinds.AppliedIndex);
        Assert.True(count.Injected > 10, $"{count}");

        // The others were removed before the node started, by restoring a backup.
        Assert.Equal((1.0, true), (CorruptionSummary.Rate([count]), count.IsComplete && count.Noticed > count.Harmless));
        Assert.Equal(count.Noticed, coverage[$"noticed: {CorruptionKinds.AppliedIndex}, by StoredDigest in phase Boot"]);
    }

    [Fact]
    [Full(Part.Simulator)]
    public void An_entry_corrupted_in_memory_is_detected_before_it_is_written_sent_or_applied()
    {
        Coverage coverage = Run(first: 4_001, count: 60, CorruptionKinds.EntryBit);
        CorruptionCount count = CorruptionSummary.Of(coverage).Single(c => c.Kind == CorruptionKinds.EntryBit);
        Assert.True(count.Noticed > 5 && count.IsComplete && count.Unnoticed == 0, $"{count}");
        Assert.Equal(count.Noticed, coverage[$"noticed: {CorruptionKinds.EntryBit}, by EntryChecksum in phase Log"]);
    }

    [Fact]
    [Full(Part.Simulator)]
    public void A_command_with_another_effect_on_one_node_is_detected_by_the_others()
    {
        Coverage coverage = Run(first: 3_001, count: 40, CorruptionKinds.Command);
        CorruptionCount count = CorruptionSummary.Of(coverage).Single(c => c.Kind == CorruptionKinds.Command);
        Assert.True(count.Noticed > 5, $"{count}");

        // A node whose own catalog becomes unreadable detects that before the others report it. While a node is down, the others may
        // report a difference without knowing which of them is wrong.
        Assert.Equal(
            count.Noticed,
            coverage[$"noticed: {CorruptionKinds.Command}, by PeerDigest in phase Exchange"]
                + coverage[$"noticed: {CorruptionKinds.Command}, by Effects in phase Apply"]
                + coverage[$"noticed: {CorruptionKinds.Command}, by a difference without a majority"]
        );
    }

    private Coverage Run(ulong first, int count, string? only = null)
    {
        ConcurrentBag<RunReport> reports = [];
        Parallel.For(0, count, new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, i => reports.Add(
                SimulationRun.Execute(
                    new RunOptions
                    {
                        Seed = first + (ulong)i,
                        Corrupts = true,
                        OnlyCorruption = only,
                    }
                )
            ));
        Coverage coverage = new();
        foreach (RunReport report in reports)
        {
            coverage.Add(report.Coverage);
        }

        CorruptionSummary.Describe(coverage).ToList().ForEach(output.WriteLine);
        Assert.Empty(reports.Where(r => r.Failure is not null).OrderBy(r => r.Seed).Select(r => $"seed {r.Seed}: {r.Failure}"));
        return coverage;
    }
}
