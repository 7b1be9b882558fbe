using Lattice.Core.Catalog;
using Lattice.Core.Divergences;
using Lattice.Core.Tests.State;
using static Lattice.Core.Tests.State.StateFixture;

namespace Lattice.Core.Tests.Replication;

public class SystemRecordTests
{
    [Fact]
    public void A_record_that_no_node_could_have_written_is_a_divergence_and_one_of_a_newer_version_is_not()
    {
        using var f = new StateFixture(group: 0);
        Assert.Null(Read(f));
        f.Put(NodeRegistry.Key, """{"Version":1,"Nodes":"\u0000""");
        Divergence found = Assert.Throws<StateDivergenceException>(() => Read(f)).Divergence;
        Assert.Equal((DivergenceKind.Effects, f.Machine.Applied), (found.Kind, found.Entry));
        Assert.Equal(B(NodeRegistry.Key), Assert.Single(found.Records).Key.ToArray());
        f.Put(NodeRegistry.Key, "{}");
        Assert.Throws<StateDivergenceException>(() => Read(f));
        f.Put(NodeRegistry.Key, """{"version":99}""");
        Assert.Throws<CatalogFormatException>(() => Read(f));
    }

    private static NodeRegistry? Read(StateFixture f) =>
        SystemRecord.Read(f.Machine, NodeRegistry.Key, static value => NodeRegistry.Decode(value));
}
