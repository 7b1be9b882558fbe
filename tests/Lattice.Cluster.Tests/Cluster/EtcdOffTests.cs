using Lattice.Client;
using Lattice.Cluster.Tests.Harness;

namespace Lattice.Cluster.Tests.Cluster;

/// <summary>No test of this project switches the etcd endpoint on.</summary>
public sealed class EtcdOffTests
{
    [Fact]
    public async Task A_node_without_the_endpoint_loads_neither_the_layer_nor_gRPC()
    {
        await using (var cluster = new TestCluster(nodes: 1))
        {
            await cluster.StartAsync();
            await using LatticeClient client = await cluster.ConnectAsync();
            await client.PutAsync("key", "value");
        }

        Assert.DoesNotContain(AppDomain.CurrentDomain.GetAssemblies(), loaded =>
            loaded.GetName().Name is "Lattice.Etcd" or "Google.Protobuf" or "Grpc.Core.Api"
        );
    }
}
