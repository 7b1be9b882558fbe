using System.Diagnostics;

namespace Lattice.Simulation.Tests;

/// <summary>Checks <c>Models/commit.pml</c> with the model checker Spin. Needs the Debian packages <c>spin</c> and <c>gcc</c>.</summary>
[Full(Part.Simulator)]
public sealed class CommitModelTests
{
    [Fact]
    public async Task No_order_of_events_breaks_a_transaction_over_groups()
    {
        string report = await CheckAsync("SOUND");

        Assert.Contains("errors: 0", report, StringComparison.Ordinal);

        // These would mean that some states were not visited.
        Assert.DoesNotMatch("Search not completed|depth too small|out of memory", report);
    }

    [Theory]
    [InlineData("LATE_BEGIN")]
    [InlineData("RECOVERY_OF_0_4")]
    [InlineData("LATE_DECISION")]
    [InlineData("ABORT_IF_UNKNOWN")]
    [InlineData("EARLY_END")]
    [InlineData("IGNORED_BARRIER")]
    [InlineData("NO_SESSION")]
    public async Task The_protocol_needs_each_of_its_rules(string removedRule) =>
        Assert.Contains("assertion violated", await CheckAsync(removedRule), StringComparison.Ordinal);

    private static async Task<string> CheckAsync(string symbol)
    {
        using var folder = new TestFolder();
        File.Copy(Path.Combine(Repository.Root, "tests/Lattice.Simulation.Tests/Models/commit.pml"), folder.File("commit.pml"));

        // -E: a process that never continues stands for a crash, and is no error.
        string script = $"spin -D{symbol} -a commit.pml && gcc -O1 -DSAFETY -o pan pan.c && ./pan -E -w24";
        using Process process = Process.Start(
            new ProcessStartInfo("sh", ["-c", $"({script}) 2>&1"]) { WorkingDirectory = folder.Path, RedirectStandardOutput = true }
        )!;
        string report = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, report);
        return report;
    }
}
