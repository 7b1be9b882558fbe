using System.CommandLine;

namespace Lattice.Simulation.CommandLine;

/// <summary>The options with which both simulators choose their seeds.</summary>
internal sealed class SeedOptions
{
    public Option<int> Count { get; } = new("--seeds") { Description = "Number of seeds to run.", DefaultValueFactory = _ => 100 };

    public Option<ulong> Start { get; } = new("--start") { Description = "First seed.", DefaultValueFactory = _ => 1 };

    public Option<ulong[]> List { get; } =
        new("--list") { Description = "Runs these seeds instead, and prints a line for each.", AllowMultipleArgumentsPerToken = true };

    public IReadOnlyList<ulong> SeedsOf(ParseResult parsed) =>
        parsed.GetValue(List) is { Length: > 0 } listed
            ? listed
            : [.. Enumerable.Range(0, parsed.GetValue(Count)).Select(offset => parsed.GetValue(Start) + (ulong)offset)];

    public bool ReportsEachSeed(ParseResult parsed) => parsed.GetValue(List) is { Length: > 0 } || parsed.GetValue(Count) == 1;
}
