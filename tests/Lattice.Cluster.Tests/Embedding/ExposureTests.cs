using System.Net;

namespace Lattice.Cluster.Tests.Embedding;

/// <summary>A silo without credentials does not start if other machines could reach it.</summary>
public sealed class ExposureTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_refusal_names_both_ways_on_also_if_only_Orleans_listens_at_all_addresses(bool isNode)
    {
        using var folder = new TestFolder();
        int otherNode = Ports.Free();

        OrleansConfigurationException refusal = await Assert.ThrowsAsync<OrleansConfigurationException>(() =>
            Application.StartAsync(silo =>
            {
                silo.ConfigureEndpoints(IPAddress.Loopback, Ports.Free(), Ports.Free(), listenOnAnyHostAddress: true);
                _ = isNode
                    ? silo.AddLattice(options => options.DataDirectory = folder.File("data"))
                    : silo.JoinLattice(options => options.Peers.Add(1, $"127.0.0.1:{otherNode}"));
            })
        );

        Assert.Contains("'lattice cert init'", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("Security.Insecure = true", refusal.Message, StringComparison.Ordinal);
    }
}
