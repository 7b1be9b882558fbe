using System.Diagnostics;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Applications;

[Full(Part.Applications)]
[Promise]
[Alone]
public sealed class EmbeddingTests
{
    [Fact]
    public void The_sample_runs_a_node_and_its_own_grains_in_one_process()
    {
        string[] arguments = ["run", "--no-build", "-c", "Release", "--project", "samples/EmbeddedGrains"];

        ProcessResult sample = ProcessResult.Of(new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = Repository.Root }, []);

        sample.AssertSucceeded();
        Assert.Contains("Counter 'visits' is 10 after ten additions.", sample.Output, StringComparison.Ordinal);
    }
}
