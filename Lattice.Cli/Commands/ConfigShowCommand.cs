using System.CommandLine;
using Lattice.Cli.Cluster;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice config show [FILE]</c>: prints the effective settings.</summary>
internal static class ConfigShowCommand
{
    public static Command Create(Shell shell)
    {
        var file = new Argument<string?>("FILE")
        {
            Description = "Configuration file of a node. Default: the one that other commands use",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("show", "Prints the effective settings, including defaults, without secrets.") { file };
        command.SetAction(
            async (parsed, _) =>
            {
                (string path, LatticePaths paths) = parsed.GetValue(file) is { } given
                    ? (given, shell.Paths)
                    : ClusterLocator.Of(shell).FindFile(config: null);
                SettingsResult loaded = File.Exists(path)
                    ? SettingsFile.Load(path, node: null, paths)
                    : ConfigValidateCommand.Load(shell, path);
                if (loaded.Settings is not { } settings)
                {
                    await ConfigValidateCommand.PrintAsync(shell.Error, loaded.Errors);
                    return ExitCodes.Negative;
                }

                shell.Out.WriteLine(SettingsPrinter.Print(settings).TrimEnd());
                return ExitCodes.Success;
            }
        );
        return command;
    }
}
