using System.Diagnostics;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary>Nodes configured by host names, with the <c>/etc/hosts</c> of distributions and Kubernetes.</summary>
[Full(Part.Commands)]
public sealed class NameTests : IDisposable
{
    private readonly string _network = $"lattice-{Guid.NewGuid():N}"[..14];
    private readonly TestFolder _root = new();

    public NameTests()
    {
        Directory.CreateDirectory($"/etc/netns/{_network}");
        Directory.CreateDirectory(Path.Combine(_root.Path, "etc/lattice"));
        File.WriteAllText(Hosts, "127.0.0.1 localhost\n");
        ProcessResult.OfTool("ip", "netns", "add", _network).AssertSucceeded();
        foreach (
            string command in (string[])
                [
                    "link set lo up",
                    "link add cable type veth peer name far",
                    "address add 10.9.0.1/24 dev cable",
                    "link set cable up",
                    "link set far up",
                ]
        )
        {
            ProcessResult.OfTool("ip", ["-n", _network, .. command.Split(' ')]).AssertSucceeded();
        }
    }

    private string Hosts => $"/etc/netns/{_network}/hosts";

    private string Configuration => Path.Combine(_root.Path, "etc/lattice/node1.toml");

    public void Dispose()
    {
        ProcessResult.OfTool("ip", "netns", "delete", _network);
        Directory.Delete($"/etc/netns/{_network}", recursive: true);
        _root.Dispose();
    }

    [Fact]
    public void A_host_name_that_resolves_to_loopback_is_refused_with_a_line_for_etc_hosts()
    {
        File.AppendAllText(Hosts, "127.0.1.1 node1\n10.9.0.2 node2\n10.9.0.3 node3\n");
        Configure("node1", "node2", "node3");
        MakeInsecure();

        ProcessResult refused = Run("config", "validate", Configuration);
        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains(
            "Replace 127.0.1.1 there by the address of this host, 10.9.0.1,",
            refused.Output + refused.Errors,
            StringComparison.Ordinal
        );

        File.WriteAllText(Hosts, File.ReadAllText(Hosts).Replace("127.0.1.1", "10.9.0.1", StringComparison.Ordinal));
        Run("config", "validate", Configuration).AssertSucceeded();

        File.WriteAllText(Hosts, "127.0.1.1 node1\n");
        Configure("node1");
        Assert.Contains(
            "only clients on this host can connect to the node",
            Run("config", "validate", Configuration).Errors,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_node_at_localhost_is_found_if_IPv6_comes_first()
    {
        File.WriteAllText(Hosts, "::1 localhost\n127.0.0.1 localhost\n");
        Configure("localhost");
        using NodeProcess node = Start();

        Eventually.Holds(() => Run("put", "key", "value"), put => put.ExitCode == 0, TimeSpan.FromSeconds(60), () => node.Output);
    }

    [Fact]
    public void A_node_waits_until_its_name_can_be_resolved()
    {
        Configure("pod-0");
        MakeInsecure();
        using NodeProcess node = Start();
        Eventually.Holds(() => node.Output, said => said.Contains("The name pod-0", StringComparison.Ordinal), TimeSpan.FromSeconds(30));

        File.AppendAllText(Hosts, "10.9.0.1 pod-0\n");

        Eventually.Holds(() => Run("put", "key", "value"), put => put.ExitCode == 0, TimeSpan.FromSeconds(60), () => node.Output);
    }

    private void Configure(params string[] hosts) =>
        File.WriteAllText(
            Configuration,
            string.Concat(hosts.Select((host, i) => $"[[cluster.peers]]\nid = {i + 1}\naddress = \"{host}:5001\"\n"))
                + (hosts.Length > 1 ? "[membership]\nprovider = \"postgresql\"\nconnection = \"Host=node2;Database=lattice\"\n" : "")
        );

    private void MakeInsecure() => File.AppendAllText(Configuration, "[security]\ninsecure = true\n");

    private ProcessResult Run(params string[] arguments)
    {
        var start = new ProcessStartInfo("ip", ["netns", "exec", _network, LatticeBinary.Path, .. arguments]);
        start.Environment["LATTICE_ROOT"] = _root.Path;
        return ProcessResult.Of(start, []);
    }

    /// <summary>Starts the node. The shell replaces itself by the node, so that the node ends with the test.</summary>
    private NodeProcess Start()
    {
        string binary = Path.Combine(_root.Path, "lattice");
        File.WriteAllText(binary, $"#!/bin/sh\nexec ip netns exec {_network} '{LatticeBinary.Path}' \"$@\"\n");
        ProcessResult.OfTool("chmod", "+x", binary).AssertSucceeded();
        return new NodeProcess(1, Configuration, _root.Path, binary);
    }
}
