using System.CommandLine;
using Lattice.Bench.Load;
using Lattice.Bench.Overload;
using Lattice.Bench.Peers.DotNextRaft;
using Lattice.Bench.Peers.GrainStorage;

namespace Lattice.Bench;

/// <summary>Commands that this program uses to start itself as other processes.</summary>
internal static class HiddenCommands
{
    /// <summary>A client process.</summary>
    public static Command Load()
    {
        var peer = new Argument<string>("peer");
        var address = new Argument<string>("address");
        var work = new Argument<string>("work");
        var measured = new Argument<int>("measured-ms");
        var warmUp = new Argument<int>("warm-up-ms");
        var command = new Command("load") { peer, address, work, measured, warmUp };
        command.Hidden = true;
        command.SetAction(
            (parsed, cancellation) =>
                ClientProcesses.WorkAsync(
                    parsed.GetValue(peer)!,
                    parsed.GetValue(address)!,
                    Work.All.First(w => w.Name == parsed.GetValue(work)),
                    new RoundTime(TimeSpan.FromMilliseconds(parsed.GetValue(measured)), TimeSpan.FromMilliseconds(parsed.GetValue(warmUp))),
                    cancellation
                )
        );
        return command;
    }

    /// <summary>The light caller beside an overload.</summary>
    public static Command Light()
    {
        var address = new Argument<string>("address");
        var command = new Command("light") { address };
        command.Hidden = true;
        command.SetAction((parsed, _) => LightCaller.RunAsync(parsed.GetValue(address)!));
        return command;
    }

    /// <summary>The silo of the grain storage peers.</summary>
    public static Command Silo()
    {
        var database = new Argument<string>("database");
        var connection = new Argument<string>("connection");
        var silo = new Argument<int>("silo-port");
        var gateway = new Argument<int>("gateway-port");
        var service = new Argument<string>("service");
        var command = new Command("silo") { database, connection, silo, gateway, service };
        command.Hidden = true;
        command.SetAction(
            (parsed, cancellation) =>
                GrainStorageSilo.RunAsync(
                    parsed.GetValue(database)!,
                    parsed.GetValue(connection)!,
                    parsed.GetValue(silo),
                    parsed.GetValue(gateway),
                    parsed.GetValue(service)!,
                    cancellation
                )
        );
        return command;
    }

    /// <summary>A node of the DotNext peers.</summary>
    public static Command DotNext()
    {
        var node = new Argument<int>("node");
        var peer = new Argument<string>("peer");
        var folder = new Argument<string>("folder");
        var ports = new Argument<string>("ports");
        var command = new Command("dotnext") { node, peer, folder, ports };
        command.Hidden = true;
        command.SetAction(
            (parsed, cancellation) =>
                DotNextNode.RunAsync(
                    parsed.GetValue(node),
                    parsed.GetValue(peer) == DotNextPeer.Synced,
                    parsed.GetValue(folder)!,
                    NodePorts.Parse(parsed.GetValue(ports)!),
                    cancellation
                )
        );
        return command;
    }
}
