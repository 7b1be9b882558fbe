using Lattice.Exploration;

namespace Lattice.Simulation.Tests;

/// <summary>
/// Fixed seeds of whole nodes, which show that each mode reaches what it is meant to test. Replay a failed seed with
/// <c>dotnet run -c Release --project tests/Lattice.NodeSimulation -- --seeds 1 --start SEED --trace</c>.
/// </summary>
public sealed class WholeNodeTests
{
    // The seeds exceed this if the nodes of earlier ones stay in memory.
    private const long HeapBytes = 512 << 20;

    // A simulation without them would pass as well.
    private static readonly string[] Exercised =
    [
        "applications: etcd writes",
        "archive: failed requests",
        "archive: moments restored",
        "archive: timelines after Restore",
        "backups: of the cluster",
        "checks: nodes became ready",
        "fault: a node is restored",
        "life cycle: crashes while a stopped node is cleared",
        "life cycle: rebuilds by the node",
        "life cycle: rebuilds by the operator",
        "life cycle: rebuilds in a running process",
        "life cycle: restores interrupted",
        "operations: MergeGroups Done",
        "operations: RemoveNode Done",
        "operations: SplitGroup cancelled",
        "operations: moves of slots ended by a cancellation",
        "repairs: bad nodes emptied",
        "restores: from one backup",
        "restores: from partial backups",
        "restores: from several backups",
        "tokens: quotas of bytes reached",
        "tokens: requests rejected",
    ];

    [Fact]
    public async Task A_seed_passes_and_always_gives_the_same_run()
    {
        string[] runs = await Task.WhenAll(PassAsync(new(Mode.Nodes, [1])), PassAsync(new(Mode.Nodes, [1])));
        string[] fingerprints =
        [
            .. runs.Select(output => output.Split('\n').Single(line => line.Contains("fingerprint", StringComparison.Ordinal))),
        ];
        Assert.Equal(fingerprints[0], fingerprints[1]);
    }

    [Fact]
    [Full(Part.Simulator)]
    public async Task Clusters_survive_operations_faults_and_restores()
    {
        string output = await PassAsync(SeedBatch.OfRange(Mode.Nodes, first: 1, count: 60) with { HeapBytes = HeapBytes });

        Assert.All(Exercised, name => Assert.Contains(name, output, StringComparison.Ordinal));
    }

    [Fact]
    [Full(Part.Simulator)]
    public async Task An_archive_stays_right_through_corruptions_and_upgrades()
    {
        string output = await PassAsync(SeedBatch.OfRange(Mode.Archive, first: 1, count: 8));

        Assert.All(["corruption noticed", "upgrade: finalization Done"], name => Assert.Contains(name, output, StringComparison.Ordinal));
    }

    [Fact]
    [Full(Part.Simulator)]
    public async Task A_removed_node_with_groups_of_an_abandoned_history_can_be_added_again()
    {
        string output = await PassAsync(new(Mode.Archive, [1089]));

        Assert.All(["operations: RemoveNode Done", "repairs: nodes added again", "repairs: bad nodes emptied"], name =>
            Assert.Contains(name, output, StringComparison.Ordinal)
        );
    }

    [Fact]
    [Full(Part.Simulator)]
    public async Task Sixty_nodes_stay_quiet_repair_a_node_in_parallel_and_survive_the_loss_of_a_zone()
    {
        string output = await PassAsync(new(Mode.Scale with { Arguments = ["--scale", "60"] }, [1]));

        Assert.Contains("scale: ms until every group has written after the loss of a zone", output, StringComparison.Ordinal);
    }

    [Fact]
    [Full(Part.Simulator)]
    public async Task An_archive_offers_only_true_moments_and_keeps_them_for_sixty_days()
    {
        string output = await PassAsync(SeedBatch.OfRange(Mode.ArchiveLife, first: 1, count: 3));

        Assert.All(["a copy", "a restore", "clocks ahead", "checks of trimmed timelines", "restores refused as ambiguous"], name =>
            Assert.Contains($"archive life: {name}", output, StringComparison.Ordinal)
        );
    }

    [Fact]
    [Full(Part.Simulator)]
    public async Task No_write_is_lost_without_a_copy_when_abandoned_nodes_return()
    {
        string output = await PassAsync(SeedBatch.OfRange(Mode.Disasters, first: 1, count: 16));

        string[] cases =
        [
            "acknowledged writes that only an export has",
            "disasters with a restore",
            "returns that reach only the archive",
            "majorities that went on",
        ];
        Assert.All(cases, name => Assert.Contains($"histories: {name}", output, StringComparison.Ordinal));
    }

    [Fact]
    [Full(Part.Simulator)]
    public async Task No_recovery_brings_a_withdrawn_token_back()
    {
        string output = await PassAsync(SeedBatch.OfRange(Mode.Withdrawals, first: 1, count: 20));

        string[] cases = ["RestoreWithFormerData", "RestoreWithArchive", "ElectionWithArchive", "ElectionWithReturningNode", "Promotion"];
        Assert.All(cases, name => Assert.Contains($"withdrawals: {name}", output, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("no node has kept a copy")]
    [InlineData("knew of the new history")]
    [InlineData("False alarm of node")]
    [Full(Part.Simulator)]
    public Task Without_histories_writes_are_lost_and_good_nodes_halt(string finding) =>
        FindAsync(Mode.Disasters.Breaking("no-histories"), finding);

    [Theory]
    [InlineData("unnamed-frames", "The cluster does not recover")]
    [InlineData("hide-unserved-slots", "The status was Healthy, and no group serves slot")]
    [InlineData("skip-barrier", "After a restore from one backup")]
    [Full(Part.Simulator)]
    public Task A_former_fault_is_detected_within_200_seeds(string fault, string finding) => FindAsync(Mode.Nodes.Breaking(fault), finding);

    [Fact]
    [Full(Part.Simulator)]
    public async Task A_standby_takes_over_with_the_writes_that_it_has_promised()
    {
        string output = await PassAsync(SeedBatch.OfRange(Mode.Standby, first: 1, count: 30));

        string[] cases =
        [
            "Planned, complete",
            "Disaster, forced",
            "Partition, forced",
            "Mistake, forced",
            "LostSource, forced",
            "BadDay, complete",
            "promotions that lost",
        ];
        Assert.All(cases, name => Assert.Contains($"standby: {name}", output, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("overlook-seal", "the former primary as a standby")]
    [InlineData("overwrite-seal", "2 standbys were promoted")]
    [InlineData("skip-flush", "The entries in between are missing")]
    [Full(Part.Simulator)]
    public Task A_defect_of_a_standby_is_detected(string defect, string finding) => FindAsync(Mode.Standby.Breaking(defect), finding);

    private static async Task FindAsync(Mode broken, string finding)
    {
        // A fault has several symptoms. The search continues after the others.
        SeedFailure? failure = null;
        do
        {
            ulong last = failure?.Seed ?? 0;
            failure = last < 200 ? (await SeedBatch.OfRange(broken, last + 1, 200 - (int)last).RunAsync()).Failure : null;
            Assert.True(failure is not null, $"No seed after {last} finds '{finding}'.");
            Assert.False(failure.IsCrash, failure.Message);
        } while (!failure.Message.Contains(finding, StringComparison.Ordinal));
    }

    private static async Task<string> PassAsync(SeedBatch batch)
    {
        BatchResult result = await batch.RunAsync();
        Assert.True(result.Failure is null, result.Output);
        return result.Output;
    }
}
