using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Windows;

/// <summary>A developer's first hour on Windows, under Wine.</summary>
[Full(Part.Windows)]
[Alone]
public sealed class WindowsTests(Wine wine) : IClassFixture<Wine>, IDisposable
{
    private const string StoppedGracefully = "has stopped gracefully";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);

    private readonly TestFolder _folder = new();

    // Like the folder of many users.
    private string Root => _folder.File("Zoë Smith");

    private string Configuration => Wine.PathOf(Path.Combine(Root, "etc/lattice/node1.toml"));

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("--demo", "Done: no acknowledged write was lost.")]
    [InlineData("--demo-restore", "Done: all 1,000 records are back.")]
    public void A_demo_succeeds(string demo, string lastLine) => Assert.EndsWith(lastLine, Lattice("dev", demo), StringComparison.Ordinal);

    [Fact]
    public void An_embedded_node_serves_its_application() =>
        Assert.Contains("Counter 'visits' is 10 after ten additions.", Run(wine.ProgramOf("EmbeddedGrains")), StringComparison.Ordinal);

    [Fact]
    public void The_quickstart_works_with_lattice_dev_which_stops_its_nodes_gracefully()
    {
        using LongProcess dev = wine.StartLattice(Root, "dev", "--root", Wine.PathOf(Root));
        Eventually.Holds(() => dev.Output, output => output.Contains("Healthy", StringComparison.Ordinal), Timeout);

        // The sample has this address, and must not write to another cluster on this machine.
        Assert.Contains("Applications connect to 127.0.0.1:30001", dev.Output, StringComparison.Ordinal);
        Assert.Equal("changed: True, order/7: paid", Run(wine.ProgramOf("Quickstart")));

        dev.Type("Ctrl-C");

        Assert.Equal(0, dev.WaitForExit());
        foreach (int node in (int[])[1, 2, 3])
        {
            string[] log = File.ReadAllLines(Path.Combine(Root, $"var/log/lattice/node{node}.log"));
            Assert.True(log.Any(line => line.Contains(StoppedGracefully, StringComparison.Ordinal)), string.Join('\n', log));
            Assert.Contains(log, line => line.Contains(Wine.PathOf(Root), StringComparison.Ordinal));
            Assert.Single(log, line => line.Contains("rejects the socket option TCP_KEEPCNT", StringComparison.Ordinal));
        }
    }

    // Aspire stops its programs with Ctrl-Break.
    [Theory]
    [InlineData("Ctrl-C")]
    [InlineData("Ctrl-Break")]
    public void A_console_event_stops_a_node_gracefully(string key)
    {
        Configure();
        using LongProcess node = StartNode();

        node.Type(key);

        AssertStopsGracefully(node);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_writes_snapshots_and_is_restored_from_its_backup(bool losesItsData)
    {
        string backup = Wine.PathOf(_folder.File("backup.tar.gz"));
        Configure();
        using (LongProcess node = StartNode())
        {
            Lattice("put", "order/7", "open");
            Lattice("admin", "snapshot", "1");
            Lattice("backup", "1", backup);
            Lattice("put", "order/7", "paid");

            // The second one replaces latest.snap.
            Lattice("admin", "snapshot", "1");
            Assert.Single(Directory.GetFiles(Root, "latest.snap", SearchOption.AllDirectories));
            Lattice("stop", "1");
            AssertStopsGracefully(node);
        }

        if (losesItsData)
        {
            Directory.Delete(Path.Combine(Root, "var"), recursive: true);
        }

        Lattice("restore", "1", backup);

        using LongProcess restored = StartNode();
        Assert.Equal("open", Lattice("get", "order/7"));
        Lattice("stop", "1");
        AssertStopsGracefully(restored);
    }

    private static void AssertStopsGracefully(LongProcess node)
    {
        Assert.True(node.WaitForExit() == 0, node.Output);
        Assert.Contains(StoppedGracefully, node.Output, StringComparison.Ordinal);
    }

    private void Configure()
    {
        string folder = Directory.CreateDirectory(Path.Combine(Root, "etc/lattice")).FullName;
        File.WriteAllLines(
            Path.Combine(folder, "node1.toml"),
            [
                "[[cluster.peers]]",
                "id = 1",
                $"address = '127.0.0.1:{Ports.Free()}'",
                $"gateway = '127.0.0.1:{Ports.Free()}'",
                "[metrics]",
                $"address = '127.0.0.1:{Ports.Free()}'",
            ]
        );
    }

    private LongProcess StartNode()
    {
        LongProcess node = wine.StartLattice(Root, "start", "1", Configuration);
        Eventually.Holds(() => wine.Run(Root, wine.Lattice, "status"), status => status.ExitCode == 0, Timeout, () => node.Output);
        return node;
    }

    private string Lattice(params string[] arguments) => Run([wine.Lattice, .. arguments]);

    private string Run(params string[] command)
    {
        ProcessResult result = wine.Run(Root, command);
        result.AssertSucceeded();
        return result.Output.TrimEnd();
    }
}
