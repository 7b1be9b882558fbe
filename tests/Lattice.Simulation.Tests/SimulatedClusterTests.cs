using System.Collections.Concurrent;
using Lattice.Simulation.Faults;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>
/// Simulates a whole cluster for each seed. Replay a failed seed with
/// <c>dotnet run -c Release --project tests/Lattice.Simulation -- --seeds 1 --start SEED --trace</c>.
/// </summary>
public sealed class SimulatedClusterTests
{
    [Fact]
    public void Clusters_keep_every_guarantee_with_a_few_seeds() =>
        RunAll(first: 501, count: 20, breakRule: null, report =>
            Assert.True(report.Failure is null, $"seed {report.Seed}: {report.Failure}")
        );

    [Fact]
    [Full(Part.Simulator)]
    public void Clusters_keep_every_guarantee_under_all_faults_without_a_false_alarm()
    {
        ConcurrentBag<RunReport> reports = [];
        RunAll(first: 1, count: 60, breakRule: null, reports.Add);
        Assert.All(reports, report => Assert.True(report.Failure is null, $"seed {report.Seed}: {report.Failure}"));

        Coverage coverage = new();
        foreach (RunReport report in reports)
        {
            coverage.Add(report.Coverage);
        }

        AssertExercised(coverage);
        Assert.All(CorruptionSummary.Of(coverage), c => Assert.Equal(0, c.Injected + c.Noticed));
    }

    [Theory]
    [InlineData("acknowledge-before-sync")]
    [InlineData("lying-disk")]
    [InlineData("vote-twice")]
    [InlineData("skip-noop")]
    [InlineData("forget-session")]
    [InlineData("follower-reads")]
    [InlineData("forget-last-changes")]
    [InlineData("own-early")]
    [InlineData("serve-after-move")]
    [InlineData("forget-session-in-move")]
    [InlineData("finalize-early")]
    [InlineData("read-without-lock")]
    [InlineData("abort-after-commit")]
    [InlineData("recover-without-ticket")]
    [InlineData("watch-late-after-move")]
    [Full(Part.Simulator)]
    public void A_deliberate_defect_is_detected_within_200_seeds(string rule)
    {
        for (ulong seed = 1; seed <= 200; seed++)
        {
            if (Run(seed, rule).Failure is not null)
            {
                return;
            }
        }

        Assert.Fail($"Nobody noticed {rule}.");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [Full(Part.Simulator)]
    public void A_seed_always_gives_the_same_run(int seed)
    {
        RunReport first = Run((ulong)seed, null);
        RunReport second = Run((ulong)seed, null);
        Assert.Equal((first.Fingerprint, first.Events, first.VirtualTime), (second.Fingerprint, second.Events, second.VirtualTime));
        Assert.NotEqual(first.Fingerprint, Run((ulong)seed + 100, null).Fingerprint);
    }

    [Fact]
    public void An_event_from_another_thread_fails_the_run()
    {
        VirtualClock clock = new();
        Thread other = new(() => clock.After(0, () => { }));
        clock.After(0, other.Start);
        clock.After(1, other.Join);

        Assert.Throws<SimulationFailure>(() => clock.RunUntil(VirtualClock.Second));
    }

    [Fact]
    public void A_trace_does_not_change_the_run()
    {
        List<string> lines = [];
        RunReport traced = SimulationRun.Execute(new RunOptions { Seed = 7, Trace = lines.Add });
        Assert.Equal(Run(7, null).Fingerprint, traced.Fingerprint);
        Assert.Contains(lines, line => line.Contains("becomes Leader", StringComparison.Ordinal));
        Assert.Contains(lines, line => line.Contains("FAULT", StringComparison.Ordinal));
        Assert.Contains(lines, line => line.Contains("client 3 calls", StringComparison.Ordinal));
    }

    internal static RunReport Run(ulong seed, string? breakRule) =>
        SimulationRun.Execute(new RunOptions { Seed = seed, Break = breakRule });

    private static void RunAll(ulong first, int count, string? breakRule, Action<RunReport> done) =>
        Parallel.For(0, count, new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, i =>
            done(Run(first + (ulong)i, breakRule))
        );

    /// <summary>A simulation without faults would pass as well.</summary>
    private static void AssertExercised(Coverage coverage)
    {
        Assert.All(
            [
                "raft: leaders elected",
                "raft: became Recovering",
                "raft: became Removed",
                "raft: became Learner",
                "node: snapshots installed",
                "node: prefetches",
                "fault: power lost",
                "fault: process died",
                "fault: partition into two parts",
                "fault: a node is paused",
                "disk: syncs failed",
                "disk: refused, full",
                "state: refused, full",
                "state: batches lost by a crash",
                "membership: proposals Accepted",
                "client: unknown outcomes",
                "client: answered after a retry",
                "monitor: states compared",
                "network: duplicated",
                "network: overtaken",
                "node: dropped a damaged frame",
                "trace: effects with their causes",
                "slots: have moved",
                "placement: moves ordered",
                "disk: reads failed",
                "client: sessions expired",
                "library: moves followed",
                "library: attempts timed out",
                "upgrade: nodes rolled back",
                "transactions: over groups, Done",
                "transactions: over groups, ConditionFailed",
                "transactions: histories checked",
                "watches: moves followed",
                "watches: Expired",
                "watches: expired",
            ],
            name => Assert.True(coverage[name] > 0, name)
        );
        Assert.Contains(coverage.Counts, count => count.Key.StartsWith("lasting: ", StringComparison.Ordinal));
    }
}
