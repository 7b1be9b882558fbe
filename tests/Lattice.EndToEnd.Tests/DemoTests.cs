using System.Diagnostics;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary>The first command of the README.</summary>
[Full(Part.Failover)]
[Promise]
[Alone]
public sealed class DemoTests
{
    [Fact]
    public void The_demo_kills_the_leader_and_loses_no_write()
    {
        const string command = "dotnet run -c Release --project Lattice.Cli -- dev --demo";
        Assert.Contains(command, File.ReadAllText(Path.Combine(Repository.Root, "README.md")), StringComparison.Ordinal);
        var start = new ProcessStartInfo("dotnet", ["run", "--no-build", .. command.Split(' ')[2..]])
        {
            WorkingDirectory = Repository.Root,
        };

        ProcessResult demo = ProcessResult.Of(start, []);

        demo.AssertSucceeded();
        Assert.Matches(@"(?s)Killing node (\d), the leader,.* leads in place of node \1:.*no acknowledged write was lost", demo.Output);
    }

    [Fact]
    public void A_demo_whose_nodes_have_died_says_so_without_waiting_for_them()
    {
        using var demo = new LongProcess(new ProcessStartInfo(LatticeBinary.Path, ["dev", "--demo"]));
        string[] nodes = Eventually.Holds(
            () => ProcessResult.OfTool("pgrep", "--parent", $"{demo.Id}").Output.Split('\n', StringSplitOptions.RemoveEmptyEntries),
            children => children.Length == 3,
            TimeSpan.FromSeconds(60)
        );

        ProcessResult.OfTool("kill", ["-KILL", .. nodes]).AssertSucceeded();

        Assert.Equal(1, demo.WaitForExit());
        Assert.Matches(@"FAILED: Node \d ended unexpectedly with exit code 137", demo.Output);
    }
}
