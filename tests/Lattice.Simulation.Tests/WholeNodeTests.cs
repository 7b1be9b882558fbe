using System.Diagnostics;
using System.Globalization;

namespace Lattice.Simulation.Tests;

/// <summary>
/// Simulates whole nodes, in a process of their own because a run needs the thread pool for itself. Replay a failed seed with
/// <c>dotnet run -c Release --project tests/Lattice.NodeSimulation -- --seeds 1 --start SEED --trace</c>.
/// </summary>
public sealed class WholeNodeTests
{
    private const int SeedsPerBlock = 60;
    private const int SeedsOfCommit = 20;

    // 512 MiB. The first block exceeds that if the nodes of earlier seeds stay in memory.
    private const string HeapLimit = "0x20000000";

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
        string[] runs = await Task.WhenAll(PassAsync(first: 1, count: 1), PassAsync(first: 1, count: 1));
        string[] fingerprints =
        [
            .. runs.Select(output => output.Split('\n').Single(line => line.Contains("fingerprint", StringComparison.Ordinal))),
        ];
        Assert.Equal(fingerprints[0], fingerprints[1]);
    }

    [Fact]
    [Full(Part.Simulator)]
    [Promise]
    public async Task Clusters_survive_the_seeds_of_this_commit() =>
        Assert.Matches($"(?m)^{SeedsOfCommit} seeds, .*: all passed", await PassAsync(CommitSeed.First, SeedsOfCommit));

    [Fact]
    [Full(Part.Simulator)]
    public async Task Clusters_survive_operations_faults_and_restores()
    {
        string[] runs = await Task.WhenAll(
            PassAsync(first: 1, SeedsPerBlock, HeapLimit),
            PassAsync(CommitSeed.First + SeedsOfCommit, SeedsPerBlock)
        );
        Assert.All(Exercised, name => Assert.Contains(name, string.Concat(runs), StringComparison.Ordinal));
    }

    [Fact]
    [Full(Part.Simulator)]
    public async Task An_archive_stays_right_through_corruptions_and_upgrades()
    {
        (int exitCode, string output) = await RunAsync("--archive --seeds 30");

        Assert.True(exitCode == 0, output);
        Assert.All(["corruption noticed", "upgrade: finalization Done"], name => Assert.Contains(name, output, StringComparison.Ordinal));
    }

    [Fact]
    [Full(Part.Simulator)]
    public async Task A_removed_node_with_groups_of_an_abandoned_history_can_be_added_again()
    {
        (int exitCode, string output) = await RunAsync("--archive --seeds 1 --start 1049");

        Assert.True(exitCode == 0, output);
        Assert.All(["operations: RemoveNode Done", "repairs: nodes added again", "repairs: bad nodes emptied"], name =>
            Assert.Contains(name, output, StringComparison.Ordinal)
        );
    }

    [Fact]
    [Full(Part.Simulator)]
    public async Task A_restore_under_skewed_clocks_does_not_step_back_over_two_splits() => await PassAsync(first: 1196137035, count: 1);

    [Fact]
    [Full(Part.Simulator)]
    public async Task A_repeated_clear_divergence_keeps_the_report() => await PassAsync(first: 271, count: 1);

    [Fact]
    [Full(Part.Simulator)]
    public async Task A_node_that_loses_the_election_after_a_restore_is_not_told_to_discard_its_data() =>
        await PassAsync(first: 333, count: 1);

    [Fact]
    [Full(Part.Simulator)]
    public async Task A_second_node_loses_data_only_after_all_voters_have_applied_the_promotion_of_the_first() =>
        await PassAsync(first: 1824116491, count: 1);

    [Fact]
    [Full(Part.Simulator)]
    public async Task An_archiver_that_rebuilds_itself_begins_no_timeline() => await PassAsync(first: 2882965261, count: 1);

    [Fact]
    [Full(Part.Scaling)]
    public async Task Sixty_nodes_stay_quiet_repair_a_node_in_parallel_and_survive_the_loss_of_a_zone()
    {
        (int exitCode, string output) = await RunAsync("--scale 60 --seeds 1");

        Assert.True(exitCode == 0, output);
        Assert.Contains("scale: ms until every group has written after the loss of a zone", output, StringComparison.Ordinal);
    }

    [Fact]
    [Full(Part.Archive)]
    public async Task An_archive_offers_only_true_moments_and_keeps_them_for_sixty_days()
    {
        (int exitCode, string output) = await RunAsync("--archive-life --seeds 10");

        Assert.True(exitCode == 0, output);
        Assert.All(["a copy", "a restore", "clocks ahead", "checks of trimmed timelines", "restores refused as ambiguous"], name =>
            Assert.Contains($"archive life: {name}", output, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("unnamed-frames", "False alarm of node")]
    [InlineData("hide-unserved-slots", "The status was Healthy, and no group serves slot")]
    [InlineData("skip-barrier", "After a restore from one backup")]
    [Full(Part.Simulator)]
    public async Task A_former_fault_is_detected_within_200_seeds(string fault, string finding)
    {
        // A fault has several symptoms. The search continues after the others.
        string failure = "seed 0";
        while (!failure.Contains(finding, StringComparison.Ordinal))
        {
            int last = int.Parse(failure.Split(' ')[1], CultureInfo.InvariantCulture);
            (int exitCode, string output) = await RunAsync($"--start {last + 1} --seeds {200 - last} --break {fault}");
            Assert.True(exitCode == 1, $"No seed after {last} finds '{finding}'.");
            failure = output.Split('\n').Single(line => line.Contains("FAILS", StringComparison.Ordinal));
        }
    }

    private static async Task<string> PassAsync(ulong first, int count, string? heapLimit = null)
    {
        (int exitCode, string output) = await RunAsync($"--start {first} --seeds {count}", heapLimit);
        Assert.True(exitCode == 0, output);
        return output;
    }

    private static async Task<(int ExitCode, string Output)> RunAsync(string arguments, string? heapLimit = null)
    {
        string program = Path.Combine(
            AppContext.BaseDirectory.Replace("Lattice.Simulation.Tests", "Lattice.NodeSimulation", StringComparison.Ordinal),
            "Lattice.NodeSimulation.dll"
        );
        using Process process = Process.Start(
            new ProcessStartInfo("dotnet", $"\"{program}\" {arguments}")
            {
                RedirectStandardOutput = true,
                Environment = { ["DOTNET_GCHeapHardLimit"] = heapLimit },
            }
        )!;
        string output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, output);
    }
}
