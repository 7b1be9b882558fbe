using System.Diagnostics;

namespace Lattice.Simulation.Tests;

/// <summary>Checks the models in <c>Models</c> with the model checker Spin. Needs the Debian packages <c>spin</c> and <c>gcc</c>.</summary>
[Full(Part.Simulator)]
public sealed class CommitModelTests
{
    // -E: a process that never continues stands for a crash, and is no error.
    private const string FindAssertions = "gcc -O1 -DSAFETY -o pan pan.c && ./pan -E -w24";
    private const string FindDeadlocks = "gcc -DSAFETY -o pan pan.c && ./pan";

    // -f: a process that can always continue does so at some time.
    private const string FindStarvation = "gcc -DNP -DNFAIR=4 -DNOREDUCE -o pan pan.c && ./pan -l -f";

    [Fact]
    public async Task No_order_of_events_breaks_a_transaction_over_groups() =>
        AssertNoErrors(await CheckAsync("commit.pml", "SOUND", FindAssertions));

    [Theory]
    [InlineData(FindDeadlocks)]
    [InlineData(FindStarvation)]
    public async Task Every_transaction_and_page_ends(string search) => AssertNoErrors(await CheckAsync("waits.pml", "SOUND", search));

    [Theory]
    [InlineData("WAIT_IN_ANY_GROUP", FindDeadlocks, "invalid end state")]
    [InlineData("PIECES_IN_ANY_ORDER", FindDeadlocks, "invalid end state")]
    [InlineData("RESERVATION_FOR_ALL", FindDeadlocks, "invalid end state")]
    [InlineData("NO_WAIT_WITHOUT_LOCKS", FindStarvation, "non-progress cycle")]
    [InlineData("NO_RESERVATION", FindStarvation, "non-progress cycle")]
    public async Task The_waits_need_each_of_their_rules(string removedRule, string search, string finding) =>
        Assert.Contains($"pan:1: {finding}", await CheckAsync("waits.pml", removedRule, search), StringComparison.Ordinal);

    [Theory]
    [InlineData("LATE_BEGIN")]
    [InlineData("RECOVERY_OF_0_4")]
    [InlineData("LATE_DECISION")]
    [InlineData("ABORT_IF_UNKNOWN")]
    [InlineData("EARLY_END")]
    [InlineData("IGNORED_BARRIER")]
    [InlineData("NO_SESSION")]
    public async Task The_protocol_needs_each_of_its_rules(string removedRule) =>
        Assert.Contains("assertion violated", await CheckAsync("commit.pml", removedRule, FindAssertions), StringComparison.Ordinal);

    private static void AssertNoErrors(string report)
    {
        Assert.Contains("errors: 0", report, StringComparison.Ordinal);

        // These would mean that some states were not visited.
        Assert.DoesNotMatch("Search not completed|depth too small|out of memory", report);
    }

    private static async Task<string> CheckAsync(string model, string symbol, string search)
    {
        using var folder = new TestFolder();
        File.Copy(Path.Combine(Repository.Root, "tests/Lattice.Simulation.Tests/Models", model), folder.File(model));
        string script = $"spin -D{symbol} -a {model} && {search}";
        using Process process = Process.Start(
            new ProcessStartInfo("sh", ["-c", $"({script}) 2>&1"]) { WorkingDirectory = folder.Path, RedirectStandardOutput = true }
        )!;
        string report = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, report);
        return report;
    }
}
