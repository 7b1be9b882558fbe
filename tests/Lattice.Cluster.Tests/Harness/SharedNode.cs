namespace Lattice.Cluster.Tests.Harness;

/// <summary>A cluster of one node for the tests of a class. They leave it running, and do not depend on its other records.</summary>
public sealed class SharedNode : IAsyncLifetime
{
    internal InProcessCluster Cluster { get; } = new(nodes: 1);

    public async Task InitializeAsync()
    {
        await Cluster.StartAsync();
        await Cluster.WaitUntilLedAsync();
    }

    public async Task DisposeAsync() => await Cluster.DisposeAsync();
}
