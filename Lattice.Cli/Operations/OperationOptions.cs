using System.CommandLine;
using Lattice.Cli.Cluster;

namespace Lattice.Cli.Operations;

/// <summary>Options shared by all commands that run an operation.</summary>
internal sealed class OperationOptions
{
    /// <summary><c>--config FILE</c>.</summary>
    public Option<string?> Config { get; } = CommonOptions.Config();

    /// <summary><c>--json</c>.</summary>
    public Option<bool> Json { get; } = CommonOptions.Json();

    /// <summary><c>--timeout SECONDS</c>.</summary>
    public Option<double> Timeout { get; } = CommonOptions.Timeout();

    /// <summary>Adds the options to a command.</summary>
    public Command On(Command command)
    {
        command.Options.Add(Config);
        command.Options.Add(Json);
        command.Options.Add(Timeout);
        return command;
    }
}
