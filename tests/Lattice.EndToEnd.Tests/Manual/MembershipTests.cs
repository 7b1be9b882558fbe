using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>Changes of members by the operations manual that <see cref="YearTests"/> does not have.</summary>
[Full(Part.Procedures)]
public sealed class MembershipTests(ITestOutputHelper output)
{
    [Fact]
    public async Task One_of_three_nodes_is_removed()
    {
        await using ManualCluster cluster = await ManualCluster.StartAsync(output);
        cluster.RemoveNode3(left: 2);
        await cluster.VerifyAsync();
    }
}
