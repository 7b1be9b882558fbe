using System.Diagnostics;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary>The binary is a single file without dependencies.</summary>
[Full(Part.Release)]
public sealed class SingleFileTests
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);

    // Not even root can create a folder there.
    private static readonly Dictionary<string, string> NothingWritable = new(StringComparer.Ordinal)
    {
        ["HOME"] = "/proc/none",
        ["TMPDIR"] = "/proc/none",
        ["XDG_CACHE_HOME"] = "",
        ["XDG_RUNTIME_DIR"] = "",
    };

    [Fact]
    public void Commands_and_nodes_need_neither_a_home_nor_a_temporary_folder()
    {
        using var cluster = new TestCluster(nodes: 1);
        using var node = new NodeProcess(1, cluster.ConfigurationOf(1), cluster.Root, environment: NothingWritable);

        Eventually.Holds(
            () => Run(cluster, "status"),
            status => status is { ExitCode: 0, Errors: "" } && status.Output.Contains("Healthy", StringComparison.Ordinal),
            StartTimeout,
            () => node.Output
        );
    }

    [Fact]
    public void A_node_runs_from_a_copy_of_the_binary_and_removes_those_of_other_versions()
    {
        using var cluster = new TestCluster(nodes: 1);
        string cache = Directory.CreateDirectory(Path.Combine(cluster.Root, "cache")).FullName;
        string former = Path.Combine(cache, "lattice-former");
        File.WriteAllText(former, "");

        var environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["CACHE_DIRECTORY"] = cache };

        using var node = new NodeProcess(1, cluster.ConfigurationOf(1), cluster.Root, environment: environment);

        Eventually.Holds(() => node.Program, program => Path.GetDirectoryName(program) == cache, StartTimeout, () => node.Output);
        Assert.False(File.Exists(former));
    }

    [Fact]
    public void Nodes_that_start_at_once_share_one_copy_so_that_no_later_version_removes_it_under_them()
    {
        using var cluster = new TestCluster();
        string cache = cluster.Variables["CACHE_DIRECTORY"] = Path.Combine(cluster.Root, "cache");

        cluster.StartAll();

        string[] programs = Eventually.Holds(
            () => cluster.Nodes.Select(node => cluster[node].Program).ToArray(),
            all => all.All(program => Path.GetDirectoryName(program) == cache),
            StartTimeout,
            cluster.Logs
        );
        Assert.Equal(Directory.GetFiles(cache), programs.Distinct());
    }

    [Fact]
    public void A_command_does_not_change_the_terminal_modes()
    {
        // Runs the command on a new pseudo terminal.
        var start = new ProcessStartInfo("script", ["--quiet", "--return", "--command", $"{LatticeBinary.Path} --version", "/dev/null"]);
        start.Environment["TERM"] = "xterm";

        ProcessResult result = ProcessResult.Of(start, []);

        result.AssertSucceeded();
        Assert.DoesNotContain('\e', result.Output);
    }

    private static ProcessResult Run(TestCluster cluster, params string[] arguments)
    {
        var start = new ProcessStartInfo(LatticeBinary.Path, arguments);
        start.Environment["LATTICE_ROOT"] = cluster.Root;
        foreach ((string name, string value) in NothingWritable)
        {
            start.Environment[name] = value;
        }

        return ProcessResult.Of(start, []);
    }
}
