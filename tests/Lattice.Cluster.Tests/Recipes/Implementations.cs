using Lattice.Client;

namespace Lattice.Cluster.Tests.Recipes;

/// <summary>Three nodes with two data groups, shared by tests that leave them running.</summary>
public sealed class RecipeCluster : IAsyncLifetime
{
    public const string Shared = "recipes";

    internal InProcessCluster Nodes { get; } = new();

    public LatticeClient Client { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        await Nodes.StartAsync();
        await Nodes.WaitUntilLedAsync();
        Client = await Nodes.ConnectAsync();
    }

    public async Task DisposeAsync()
    {
        await Client.DisposeAsync();
        await Nodes.DisposeAsync();
    }
}

[CollectionDefinition(RecipeCluster.Shared)]
public sealed class SharedRecipeCluster : ICollectionFixture<RecipeCluster>;

public sealed class InMemoryClientTests() : ClientSpecification(new InMemoryLatticeClient());

[Collection(RecipeCluster.Shared)]
public sealed class ClusterClientTests(RecipeCluster cluster) : ClientSpecification(cluster.Client);

[Collection(RecipeCluster.Shared)]
public sealed class PrefixedClientTests(RecipeCluster cluster) : ClientSpecification(cluster.Client.WithPrefix("app/").WithPrefix("7:"));
