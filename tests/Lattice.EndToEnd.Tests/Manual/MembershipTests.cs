using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>
/// The common procedures of the operations manual: adding, removing and restarting nodes and moving leaders, hardly noticed by
/// clients.
/// </summary>
[Full(Part.Procedures)]
public sealed class MembershipTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_fourth_node_is_added_by_the_configuration_files_alone()
    {
        await using ManualCluster cluster = await ManualCluster.StartAsync(output);
        cluster.AddNode4();
        await cluster.VerifyAsync();
    }

    [Fact]
    public async Task A_node_is_removed()
    {
        await using ManualCluster cluster = await ManualCluster.StartAsync(output);
        cluster.RemoveNode3(left: 2);
        await cluster.VerifyAsync();
    }

    [Fact]
    public async Task All_nodes_are_restarted_one_after_the_other()
    {
        await using ManualCluster cluster = await ManualCluster.StartAsync(output);
        cluster.RestartAll();
        await cluster.VerifyAsync();
    }

    [Fact]
    public async Task Leadership_is_transferred_to_node_2()
    {
        await using ManualCluster cluster = await ManualCluster.StartAsync(output);
        cluster.MoveLeadershipToNode2();
        await cluster.VerifyAsync();
    }

    [Fact]
    public async Task A_configuration_is_changed_and_rolled_back()
    {
        await using ManualCluster cluster = await ManualCluster.StartAsync(output);
        cluster.ChangeConfigurationAndRollBack();
        await cluster.VerifyAsync();
    }

    [Fact]
    public async Task The_binary_is_replaced_node_by_node()
    {
        await using ManualCluster cluster = await ManualCluster.StartAsync(output);
        cluster.UpdateSoftware();
        await cluster.VerifyAsync();
    }

    [Theory]
    [InlineData("throughput")]
    [InlineData("latency")]
    [InlineData("memory")]
    public async Task A_tuning_of_the_manual_is_accepted_and_runs(string tuning)
    {
        await using ManualCluster cluster = await ManualCluster.StartAsync(output);
        cluster.Tune(tuning);
        await cluster.VerifyAsync();
    }
}
