using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary>A node as its operating system sees it.</summary>
[Collection(OneNode.Shared)]
[Full(Part.Commands)]
public sealed class NodeProcessTests(OneNode shared)
{
    [Fact]
    public void The_threads_of_a_node_do_not_preempt_each_other()
    {
        const int batchWork = 3;
        Assert.All(shared.Cluster[1].SchedulingClasses, found => Assert.Equal(batchWork, found));
    }

    [Fact]
    public void The_diagnostic_tools_of_dotnet_can_connect_to_a_node()
    {
        shared.Cluster[1].ConnectForDiagnosis();
    }
}
