using Lattice.Simulation.CommandLine;
using Lattice.Simulation.Faults;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

public sealed class ShrinkerTests
{
    [Fact]
    public void A_run_without_any_kind_of_fault_has_no_faults()
    {
        RunReport report = SimulationRun.Execute(new RunOptions { Seed = 7, Without = [.. FaultFilter.Names] });

        Assert.Equal((null, 0), (report.Failure, report.Faults));
        Assert.DoesNotContain(report.Coverage.Counts, count => count.Key.StartsWith("fault: ", StringComparison.Ordinal));
    }

    [Fact]
    public void A_failed_run_is_reduced_to_the_causes_of_its_own_failure()
    {
        RunOptions options = new() { Seed = 1 };
        Shrinker shrinker = new(options, Execute(options), Execute);

        shrinker.Run();

        Assert.Equal(["crash", "pause"], shrinker.Report.FaultKinds);
        Assert.Equal((2, 37), (shrinker.Report.Faults, shrinker.Options.Operations));
    }

    /// <summary>Loses a write after a crash, a pause and 37 operations. Fails in another way without them.</summary>
    private static RunReport Execute(RunOptions options)
    {
        FaultFilter filter = new(options);
        string[] due = ["partition", "crash", "move", "partition", "pause", "crash", "upgrade"];
        HashSet<string> injected = [.. due.Where(filter.Allows)];
        string failure =
            injected.IsSupersetOf(["crash", "pause"]) && options.Operations >= 37 ? $"Write {filter.Count} is lost." : "No progress.";
        return new RunReport(options.Seed, failure, 0, TimeSpan.Zero, 0, new Coverage())
        {
            FaultKinds = filter.Kinds,
            Faults = filter.Count,
        };
    }
}
