using System.CommandLine;
using System.Runtime.CompilerServices;
using Lattice.Cli.Cluster;
using Lattice.Cli.Dev;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;
using Lattice.Silo.Server;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice start N CONFIG</c>: runs a node in the foreground.</summary>
internal static class StartCommand
{
    public static Command Create(Shell shell)
    {
        Argument<int> node = CommonOptions.Node<int>("Id of the node, which must be a peer in the configuration");
        var config = new Argument<string>("CONFIG") { Description = "Configuration file of the node" };
        var command = new Command("start", "Runs a node in the foreground until SIGTERM or SIGINT.") { node, config };
        command.SetAction((parsed, cancellation) => RunAsync(shell, parsed.GetValue(node), parsed.GetRequiredValue(config), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(Shell shell, int node, string config, CancellationToken cancellation)
    {
        if (!File.Exists(config))
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"The configuration '{config}' does not exist, so node {node} was not started. "
                    + $"Create it with 'lattice config generate {node} {config}'."
            );
        }

        SettingsResult loaded = SettingsFile.Load(config, node, shell.Paths);
        if (loaded.Settings is not { } settings)
        {
            shell.Error.WriteLine(
                $"lattice: ERROR: The configuration '{config}' has mistakes, so node {node} was not started. Correct them:"
            );
            await ConfigValidateCommand.PrintAsync(shell.Error, loaded.Errors);
            return ExitCodes.Negative;
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var parent = ParentProcessMonitor.Start(shell, stop.Cancel);
        return await RunServerAsync(settings, shell.Error, stop.Token);
    }

    // A separate method, so that other commands do not load the host's assemblies.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async Task<int> RunServerAsync(NodeSettings settings, TextWriter errors, CancellationToken cancellation)
    {
        using var trimmer = MemoryTrimmer.Start(MemoryBudget.Of(settings).Bytes);
        return await LatticeServer.RunAsync(settings, errors, cancellation);
    }
}
