using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary>Commands on a machine without a configuration file need only an address.</summary>
[Full(Part.Commands)]
public sealed class EndpointTests
{
    [Fact]
    public void A_silent_node_is_not_reported_as_a_lost_majority()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();

        ProcessResult status = ProcessResult.OfTool(
            LatticeBinary.Path,
            "status",
            "--endpoints",
            $"{silent.LocalEndpoint}",
            "--timeout",
            "1"
        );

        Assert.True(
            status.ExitCode == 75 && status.Output.StartsWith("Cluster: Unknown\nNo answer in time: ", StringComparison.Ordinal),
            status.ToString()
        );
    }

    [Fact]
    public void An_address_of_one_node_suffices_for_every_command()
    {
        using var cluster = new TestCluster(nodes: 1);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        string elsewhere = Path.Combine(cluster.Root, "elsewhere");
        Directory.CreateDirectory(elsewhere);

        Run("put", "greeting", "hello", "--endpoints", cluster.GatewayOf(1)).AssertSucceeded();
        Assert.Equal("hello", RunWithVariable("get", "greeting").Output.TrimEnd());
        Assert.StartsWith($"Cluster {cluster.Name}: Healthy\n", RunWithVariable("status").Output, StringComparison.Ordinal);
        RunWithVariable("admin", "snapshot", "1").AssertSucceeded();
        ProcessResult stranger = RunWithVariable("stop", "7");
        Assert.True(
            stranger.ExitCode == 64 && stranger.Errors.Contains($"'{cluster.Name}' has no node 7", StringComparison.Ordinal),
            stranger.ToString()
        );
        RunWithVariable("stop", "1").AssertSucceeded();
        ProcessResult stopped = RunWithVariable("status");
        Assert.True(
            stopped.ExitCode == 2 && stopped.Output.Contains("No node runs: 1/1 refuse connections", StringComparison.Ordinal),
            stopped.ToString()
        );

        ProcessResult Run(params string[] arguments) => ProcessResult.Of(Start(arguments), []);

        ProcessResult RunWithVariable(params string[] arguments)
        {
            ProcessStartInfo start = Start(arguments);
            start.Environment["LATTICE_ENDPOINTS"] = cluster.GatewayOf(1);
            return ProcessResult.Of(start, []);
        }

        ProcessStartInfo Start(string[] arguments)
        {
            var start = new ProcessStartInfo(LatticeBinary.Path, arguments);
            start.Environment["LATTICE_ROOT"] = elsewhere;
            return start;
        }
    }

    [Fact]
    public void A_token_command_for_other_endpoints_leaves_the_tokens_of_this_host_alone()
    {
        using var files = new SecurityFiles();
        using var cluster = new TestCluster(nodes: 1, files.Tokens);
        cluster.Run("token", "create", "shop", "--role", "write").AssertSucceeded();
        string before = File.ReadAllText(files.TokensFile);
        cluster.Variables["LATTICE_ENDPOINTS"] = $"127.0.0.1:{Ports.Free()}";

        ProcessResult revoked = cluster.Run("token", "revoke", "shop");

        Assert.True(revoked.ExitCode == 2, revoked.ToString());
        Assert.Equal(before, File.ReadAllText(files.TokensFile));
    }
}
