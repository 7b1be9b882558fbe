using System.Diagnostics;
using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>Three hosts, each with only the binary, its credentials and a generated configuration file.</summary>
[Full(Part.Procedures)]
public sealed class ThreeHostsTests : IDisposable
{
    private static readonly int[] Nodes = [1, 2, 3];
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly ITestOutputHelper _output;
    private readonly SystemdMachine _machine;

    public ThreeHostsTests(ITestOutputHelper output)
    {
        _output = output;
        _machine = new SystemdMachine();
        _machine.SeparateHosts();
        _machine.Shell("lattice cert init setup --peer 1=10.0.1.11:5001 --peer 2=10.0.1.12:5001 --peer 3=10.0.1.13:5001");
        foreach (int node in Nodes)
        {
            _machine.Shell($"rm setup/hosts/10.0.1.1{node}/*.toml; scp setup/hosts/10.0.1.1{node}/* root@node{node}:/etc/lattice/");
            At(
                    node,
                    $"lattice config generate {node} /etc/lattice/node{node}.toml "
                        + $"--peer 1=10.0.1.11:5001 --peer 2=10.0.1.12:5001 --peer 3=10.0.1.13:5001"
                )
                .AssertSucceeded();
        }
    }

    [Fact]
    public void They_start_restart_one_by_one_and_return_after_a_complete_stop()
    {
        Measure("first start", () => Start(Nodes));
        At(1, "lattice put key value").AssertSucceeded();
        foreach (int node in Nodes)
        {
            At(node, $"systemctl restart lattice@{node}").AssertSucceeded();
            Eventually.Holds(
                () => At(node, "lattice status"),
                s => s.Output.Contains("Healthy", StringComparison.Ordinal),
                Timeout,
                Journals
            );
        }

        foreach (int node in Nodes)
        {
            At(node, $"systemctl stop lattice@{node}").AssertSucceeded();
        }

        Measure("start of two", () =>
        {
            Start([3, 1]);
            Eventually.Holds(
                () => At(3, "lattice get key"),
                read => read.Output.Contains("value", StringComparison.Ordinal),
                Timeout,
                Journals
            );
        });
        Assert.DoesNotContain("membership.db", At(1, "ls /var/lib/lattice").Output, StringComparison.Ordinal);
    }

    public void Dispose() => _machine.Dispose();

    private void Start(int[] nodes)
    {
        Parallel.ForEach(nodes, node => At(node, $"systemctl start lattice@{node}").AssertSucceeded());
        Eventually.Holds(() => At(nodes[0], "lattice put probe 1"), put => put.ExitCode == 0, Timeout, Journals);
    }

    private void Measure(string what, Action act)
    {
        long began = Stopwatch.GetTimestamp();
        act();
        _output.WriteLine($"{what}: {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s");
    }

    private ProcessResult At(int node, string command) => ProcessResult.Of(_machine.EnterAt(node, "bash", "-c", command), []);

    private string Journals() => string.Concat(Nodes.Select(node => At(node, $"journalctl -u lattice@{node}").Output));
}
