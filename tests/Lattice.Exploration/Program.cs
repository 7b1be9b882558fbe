using System.CommandLine;
using Lattice.Exploration;

// Above all fixed seeds, and so many that two explorations hardly overlap.
const long LowestSeed = 10_000_000_000;
const long HighestSeed = 1_000_000_000_000;

Option<ushort> minutes = new("--minutes") { Description = "Time during which batches of seeds are started.", Required = true };
Option<ulong?> start = new("--start") { Description = "First seed of each mode; by default a random one." };
Option<string[]> only = new("--mode") { Description = "Explores only this mode. Can be repeated." };
only.AcceptOnlyFromAmong([.. Mode.All.Select(mode => mode.Name)]);

RootCommand root = new("Runs new seeds in all modes of both simulators, and appends those that fail to failed-seeds.txt.")
{
    minutes,
    start,
    only,
};
root.SetAction(ExploreAsync);
return await root.Parse(args).InvokeAsync();

async Task<int> ExploreAsync(ParseResult parsed, CancellationToken cancellation)
{
    string[] names = parsed.GetValue(only) ?? [];
    Mode[] modes = [.. Mode.All.Where(mode => names.Length == 0 || names.Contains(mode.Name))];
    ulong firstSeed = parsed.GetValue(start) ?? (ulong)Random.Shared.NextInt64(LowestSeed, HighestSeed);
    try
    {
        // A mistake in the list has to show now, not when a seed fails.
        _ = FailedSeeds.OfCheckout.Read();
        var explorer = new Explorer(modes, firstSeed, FailedSeeds.OfCheckout, Console.Out);
        bool hasPassed = await explorer.RunAsync(TimeSpan.FromMinutes(parsed.GetValue(minutes)), cancellation);
        Console.WriteLine(hasPassed ? "The exploration passed." : "The exploration FAILED.");
        return hasPassed ? 0 : 1;
    }
    catch (Exception e) when (e is FormatException or IOException or OperationCanceledException)
    {
        Console.Error.WriteLine($"The exploration is not complete. {e.Message}");
        return 2;
    }
}
