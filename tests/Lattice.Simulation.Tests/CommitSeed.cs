using System.Globalization;

namespace Lattice.Simulation.Tests;

/// <summary><c>.ci/run</c> derives a seed from the commit, so that each commit is tested with other runs.</summary>
internal static class CommitSeed
{
    // Between the fixed seeds and those of other tests.
    private const ulong Default = 1_000_000;

    public static ulong First =>
        Environment.GetEnvironmentVariable("LATTICE_SIMULATION_SEED") is { Length: > 0 } given
            ? ulong.Parse(given, CultureInfo.InvariantCulture)
            : Default;
}
