using Lattice.Exploration;

namespace Lattice.Simulation.Tests;

/// <summary>The seeds of <c>tests/Lattice.Exploration/failed-seeds.txt</c>.</summary>
public sealed class FailedSeedTests
{
    // This number may only fall.
    private const int SeedsWithUnknownScenario = 11;

    private static readonly IReadOnlyList<FailedSeed> Listed = FailedSeeds.OfCheckout.Read();

    public static TheoryData<string> Modes => [.. Listed.Select(failed => failed.Mode.Name).Distinct()];

    [Theory]
    [MemberData(nameof(Modes))]
    [Full(Part.Simulator)]
    public async Task Every_seed_that_has_ever_failed_passes(string mode)
    {
        FailedSeed[] seeds = [.. Listed.Where(failed => failed.Mode.Name == mode)];

        BatchResult result = await new SeedBatch(seeds[0].Mode, [.. seeds.Select(failed => failed.Seed)]).RunAsync();

        Assert.True(result.Passed == seeds.Length, result.Output);
    }

    [Fact]
    public void Every_fault_of_the_product_has_a_scripted_scenario()
    {
        string tests = Path.Combine(Repository.Root, "tests");
        string[] sources = [.. Repository.SourcesIn(tests).Select(File.ReadAllText)];

        Assert.All(Listed.Where(failed => failed.Scenario is not ("simulator" or "unknown")), failed =>
            Assert.True(Exists(failed.Scenario), $"Seed {failed.Seed} needs a scenario, and no test is named '{failed.Scenario}'.")
        );
        Assert.Equal(SeedsWithUnknownScenario, Listed.Count(failed => failed.Scenario == "unknown"));

        bool Exists(string scenario) =>
            File.Exists(Path.Combine(tests, "Lattice.Core.Tests/Consensus/Scenarios", scenario))
            || sources.Any(source => source.Contains($"void {scenario}(", StringComparison.Ordinal))
            || sources.Any(source => source.Contains($"Task {scenario}(", StringComparison.Ordinal));
    }
}
