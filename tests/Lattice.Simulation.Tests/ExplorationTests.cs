using Lattice.Exploration;

namespace Lattice.Simulation.Tests;

/// <summary>The exploration reports success only for what it has seen pass.</summary>
public sealed class ExplorationTests : IDisposable
{
    private const string Listed = "nodes 7 simulator";

    private readonly TestFolder _folder = new();
    private readonly StringWriter _output = new();

    public ExplorationTests() => File.WriteAllText(List, Listed);

    private string List => _folder.File("failed-seeds.txt");

    public void Dispose()
    {
        _output.Dispose();
        _folder.Dispose();
    }

    [Fact]
    [Full(Part.Simulator)]
    public async Task It_passes_if_the_seeds_fail_only_with_the_broken_rule()
    {
        Assert.True(await ExploreAsync(Mode.Core with { BatchSize = 2 }), _output.ToString());

        Assert.Matches("(?s)detects the broken rule.*core: 2 seeds passed and 0 failed", _output.ToString());
        Assert.Equal(Listed, await File.ReadAllTextAsync(List));
    }

    [Fact]
    [Full(Part.Simulator)]
    public async Task A_failed_seed_is_appended_to_the_list_once()
    {
        Mode faulty = Mode.Core.Breaking("forget-session") with { RuleToBreak = null };

        Assert.False(await ExploreAsync(faulty));
        Assert.False(await ExploreAsync(faulty));

        Assert.Matches($@"^{Listed}\ncore \d+ open\n$", await File.ReadAllTextAsync(List));
    }

    [Fact]
    [Full(Part.Simulator)]
    public async Task It_fails_if_the_seeds_pass_with_a_broken_rule()
    {
        // Without a power failure, a disk that lies does no harm.
        Mode blind = Mode.Core with { Arguments = [.. Mode.Core.Arguments, "--faults", "0"], RuleToBreak = "lying-disk", BatchSize = 1 };

        Assert.False(await ExploreAsync(blind, seedsPerBrokenRule: 2));

        Assert.Contains("lying-disk was NOT detected in 2 seeds", _output.ToString(), StringComparison.Ordinal);
        Assert.Equal(Listed, await File.ReadAllTextAsync(List));
    }

    [Fact]
    public async Task A_simulator_that_rejects_its_arguments_blames_no_seed()
    {
        await Assert.ThrowsAsync<IOException>(() => ExploreAsync(Mode.Core with { Arguments = ["--unknown"], RuleToBreak = null }));

        Assert.Equal(Listed, await File.ReadAllTextAsync(List));
    }

    [Fact]
    [Full(Part.Simulator)]
    public async Task A_seed_that_exceeds_its_processor_time_is_ended_and_fails()
    {
        var batch = new SeedBatch(Mode.Scale with { Arguments = ["--scale", "60"] }, [1]) { LongestSeed = TimeSpan.FromSeconds(5) };

        SeedFailure? failure = (await batch.RunAsync()).Failure;

        Assert.Contains("the seed did not end", failure?.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "", 1)]
    [InlineData(134, "seed 1: fingerprint a\nStack overflow.", 2)]
    [InlineData(134, "seed 1: fingerprint a\nseed 2: fingerprint b\nUnhandled exception.", 2)]
    public void A_simulator_that_ends_without_a_verdict_fails_its_last_seed(int exitCode, string output, ulong seed)
    {
        SeedFailure? failure = BatchResult.Parse([1, 2], exitCode, $"Seeds to run: 2\n{output}").Failure;

        Assert.NotNull(failure);
        Assert.Equal((seed, true), (failure.Seed, failure.IsCrash));
    }

    [Theory]
    [InlineData("node 7 open")]
    [InlineData("nodes seven open")]
    [InlineData("nodes 7")]
    public void A_wrong_line_of_the_list_is_named_and_not_skipped(string line)
    {
        File.WriteAllText(List, line);

        Assert.Contains(line, Assert.Throws<FormatException>(new FailedSeeds(List).Read).Message, StringComparison.Ordinal);
    }

    private Task<bool> ExploreAsync(Mode mode, int seedsPerBrokenRule = 200) =>
        new Explorer([mode], firstSeed: 1, new FailedSeeds(List), _output) { SeedsPerBrokenRule = seedsPerBrokenRule }.RunAsync(
            TimeSpan.Zero
        );
}
