using System.Collections.Immutable;
using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Node.Balancing;

namespace Lattice.Core.Tests.Balancing;

/// <summary>The catalog is one record of the system group.</summary>
public sealed class CatalogSizeTests
{
    private static readonly int MaxBytes = new StateLimits().MaxValueBytes;

    [Theory]
    [InlineData(60)]
    [InlineData(900)]
    public void A_new_cluster_with_replicas_and_the_most_groups_fits_and_uses_all_nodes(int nodes)
    {
        SystemCatalog catalog = Create(nodes, SystemCatalog.MaxGroups).WithFirstPlacement(replicas: 7, Members(nodes));

        Assert.InRange(catalog.Encode().Length, 1, MaxBytes / 2);
        Assert.All(catalog.Groups, group => Assert.Equal(group.Founders.Keys, group.Nodes.Order()));
        Assert.Equal(Members(nodes).Voters.Order(), catalog.Groups.SelectMany(group => group.Nodes).Distinct().Order());
    }

    [Fact]
    public void A_split_is_rejected_before_the_catalog_outgrows_its_record()
    {
        const int Nodes = 25;
        SystemCatalog full = Create(Nodes, SystemCatalog.MaxFounders / Nodes);

        SystemCatalog largest = full.WithReplicas(3, Members(Nodes).Voters) with { Moved = full.Slots };
        Assert.InRange(largest.Encode().Length, 1, MaxBytes);
        ShardPlanException rejection = Assert.Throws<ShardPlanException>(() => ShardPlan.Split(full, 1, at: null, Members(Nodes), id: 1));
        Assert.Contains("25000 replicas", rejection.Message, StringComparison.Ordinal);
    }

    private static SystemCatalog Create(int nodes, int groups) =>
        SystemCatalog.CreateNew("test", Members(nodes), groups, new StateLimits());

    // The longest ids and incarnations.
    private static Configuration Members(int nodes) =>
        new()
        {
            ClusterId = ulong.MaxValue,
            Voters = [.. Enumerable.Range(100, nodes)],
            Incarnations = Enumerable.Range(100, nodes).ToImmutableSortedDictionary(node => node, _ => ulong.MaxValue),
        };
}
