using System.Diagnostics;

namespace Lattice.Simulation.Tests;

/// <summary>Checks the models in <c>Models</c> with the model checker Spin. Needs the Debian packages <c>spin</c> and <c>gcc</c>.</summary>
internal static class Spin
{
    /// <summary>With <c>-E</c>, a process that never continues stands for a crash, and is no error.</summary>
    public const string FindAssertions = "gcc -O1 -DSAFETY -o pan pan.c && ./pan -E -w24";

    public static void AssertNoErrors(string report)
    {
        Assert.Contains("errors: 0", report, StringComparison.Ordinal);

        // These would mean that some states were not visited.
        Assert.DoesNotMatch("Search not completed|depth too small|out of memory", report);
    }

    public static async Task<string> CheckAsync(string model, string symbol, string search)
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
