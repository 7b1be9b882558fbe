using Lattice.Silo.Configuration;

namespace Lattice.Cli.Tests;

public sealed class SplitSettingTests
{
    private static readonly LatticePaths Paths = new("/");

    [Theory]
    [InlineData("", null)]
    [InlineData("split_mb = 4096", 4L << 30)]
    [InlineData("split_mb = 0", 0L)]
    public void The_balancer_knows_whether_the_operator_has_set_the_size_also_in_a_file_from_config_show(string line, long? expected)
    {
        string generated = SettingsTemplate.Generate(1, SettingsTemplate.DefaultPeers(1), membership: null, Paths);

        NodeSettings settings = Parse(generated.Replace("\n[cluster]", $"\n[cluster]\n{line}", StringComparison.Ordinal));
        NodeSettings shown = Parse(SettingsPrinter.Print(settings));

        Assert.Equal(expected, settings.Cluster.GivenSplitBytes);
        Assert.Equal(expected, shown.Cluster.GivenSplitBytes);
    }

    private static NodeSettings Parse(string text) => SettingsFile.Parse(text, "node1.toml", node: 1, Paths).Settings!;
}
