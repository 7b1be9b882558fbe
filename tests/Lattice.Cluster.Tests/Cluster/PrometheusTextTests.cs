using Lattice.Silo.Monitoring;

namespace Lattice.Cluster.Tests.Cluster;

public sealed class PrometheusTextTests
{
    [Fact]
    public void Any_attribute_of_the_process_becomes_a_valid_label_once()
    {
        var text = new PrometheusText();

        text.WriteTarget(
            ((string[])["cost-center", "cost.center", "9 lives", "__name__", "ü"]).Select(key => KeyValuePair.Create(key, (object)"1"))
        );

        Assert.EndsWith(
            """target_info{cost_center="1",key_9_lives="1",key___name__="1",key__="1"} 1""" + "\n",
            text.ToString(),
            StringComparison.Ordinal
        );
    }
}
