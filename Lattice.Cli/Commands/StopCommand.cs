using System.CommandLine;
using System.Net.Sockets;
using Lattice.Cli.Cluster;
using Lattice.Grains;
using Lattice.Node.Settings;
using Lattice.Node.Standby;
using Lattice.Protocol.Threading;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice stop N</c>: shuts a node down gracefully, and waits until it no longer listens.</summary>
internal static class StopCommand
{
    private enum PortState
    {
        Open,
        Closed,
        Unreachable,
    }

    public static Command Create(Shell shell)
    {
        Argument<int> node = CommonOptions.Node<int>("Id of the node");
        Option<string?> config = CommonOptions.Config();
        Option<double> timeout = CommonOptions.Timeout();
        var command = new Command("stop", "Stops a node, through any node of the cluster, and waits until it has stopped.")
        {
            node,
            config,
            timeout,
        };
        command.SetAction(
            (parsed, cancellation) =>
                RunAsync(
                    shell,
                    ClusterLocator.Of(shell).Locate(parsed.GetValue(config)),
                    parsed.GetValue(node),
                    TimeSpan.FromSeconds(parsed.GetValue(timeout)),
                    cancellation
                )
        );
        return command;
    }

    private static async Task<int> RunAsync(
        Shell shell,
        ClusterLocation location,
        int node,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        NodeStatus? known = null;
        string? address = location.Members.FirstOrDefault(m => m.Id == node)?.Address;
        if (address is null)
        {
            known = await FindAsync(location, node, timeout, cancellation);
            address = known.Address;
        }

        PortState door = await ProbeAsync(address, cancellation);
        if (door == PortState.Closed && known is { Reachable: true })
        {
            // The node answers through the cluster, so its address is not valid from this machine.
            door = PortState.Unreachable;
        }

        if (door == PortState.Closed)
        {
            shell.Out.WriteLine($"Node {node} is not running.");
            return ExitCodes.Success;
        }

        await RequireNoStandbyAsync(location, node, cancellation);
        var poll = new RetryTimer(TimeProvider.System, timeout, cancellation);
        if (!await AskAsync(location, node, timeout, cancellation))
        {
            string seen = door == PortState.Open ? $"accepts connections at {address}" : $"cannot be reached from here at {address}";
            throw new CommandFailedException(
                ExitCodes.Unavailable,
                $"Node {node} {seen} and did not receive the request to stop. It may hang, its host may be down, or it has "
                    + "not joined the cluster yet. Try again, or send SIGTERM to its process."
            );
        }

        if (door == PortState.Unreachable)
        {
            shell.Out.WriteLine(
                $"Node {node} is stopping. Its address is unreachable from this machine, so this command cannot wait for it."
            );
            return ExitCodes.Success;
        }

        while (await ProbeAsync(address, cancellation) == PortState.Open)
        {
            if (!await poll.NextAsync())
            {
                throw new CommandFailedException(
                    ExitCodes.Unavailable,
                    $"Node {node} was told to stop, and still listens at {address} after {timeout.TotalSeconds:0.#} s. "
                        + "See its log. As a last resort, end its process with SIGKILL: acknowledged writes are not lost."
                );
            }
        }

        shell.Out.WriteLine($"Node {node} has stopped.");
        return ExitCodes.Success;
    }

    private static async Task RequireNoStandbyAsync(ClusterLocation location, int node, CancellationToken cancellation)
    {
        SiteAnswer[] answers = location.MayBeStandby ? await SiteQuery.AskAsync(location, cancellation) : [];
        if (Array.Exists(answers, answer => answer.Node == node && answer.Standby is not null))
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"Node {node} runs as a standby, and takes no commands. "
                    + $"Use 'systemctl stop lattice@{node}', or send SIGTERM to its process."
            );
        }
    }

    /// <summary>Looks up a node that is not in the configuration.</summary>
    private static async Task<NodeStatus> FindAsync(ClusterLocation location, int node, TimeSpan timeout, CancellationToken cancellation)
    {
        await using ClusterConnection connection = await ClusterConnection.OpenAsync(location, timeout, cancellation);
        ClusterStatus status = await connection.Administration.StatusAsync(cancellation: cancellation);
        return status.Nodes.FirstOrDefault(n => n.Node == node)
            ?? throw new CommandFailedException(
                ExitCodes.Usage,
                $"Cluster '{status.Name}' has no node {node}. Its nodes are "
                    + $"{string.Join(", ", status.Nodes.Select(n => n.Node))}. Nothing was stopped."
            );
    }

    private static async Task<bool> AskAsync(ClusterLocation location, int node, TimeSpan timeout, CancellationToken cancellation)
    {
        await using ClusterConnection connection = await ClusterConnection.OpenAsync(location, timeout, cancellation);
        return await connection.Administration.TryStopNodeAsync(node, cancellation);
    }

    /// <summary>Checks whether the node's process listens, as far as this machine can see.</summary>
    private static async Task<PortState> ProbeAsync(string address, CancellationToken cancellation)
    {
        if (!HostPort.TryParse(address, out string host, out int port))
        {
            return PortState.Unreachable;
        }

        using var socket = new TcpClient();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(TimeSpan.FromSeconds(2));
        try
        {
            await socket.ConnectAsync(host, port, deadline.Token);
            return PortState.Open;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            return PortState.Closed;
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested && e is SocketException or OperationCanceledException)
        {
            return PortState.Unreachable;
        }
    }
}
