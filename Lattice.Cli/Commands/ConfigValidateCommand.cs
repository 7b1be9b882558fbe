using System.CommandLine;
using Lattice.Cli.Configuration;
using Lattice.Silo.Configuration;
using Lattice.Silo.Security;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice config validate FILE</c>: lists all mistakes in a configuration file.</summary>
internal static class ConfigValidateCommand
{
    public static Command Create(Shell shell)
    {
        var file = new Argument<string>("FILE") { Description = "Configuration file of a node" };
        var command = new Command("validate", "Lists all mistakes in a configuration file, one per line. Exit code 1 if there are any.")
        {
            file,
        };
        command.SetAction(
            async (parsed, _) =>
            {
                string path = parsed.GetRequiredValue(file);
                SettingsResult loaded = Load(shell, path);
                if (loaded.Settings is null)
                {
                    await PrintAsync(shell.Error, loaded.Errors);
                    return ExitCodes.Negative;
                }

                var start = new StartCheck(loaded.Settings);
                string[] unusable = [.. start.FindErrors(), .. UnreadableByService(shell, path, start)];
                if (unusable.Length > 0)
                {
                    SettingsError[] errors = [.. unusable.Select(problem => new SettingsError(path, 0, "", problem))];
                    await PrintAsync(shell.Error, errors);
                    return ExitCodes.Negative;
                }

                string[] warnings =
                [
                    .. loaded.Warnings,
                    .. start.FindWarnings(DateTimeOffset.UtcNow),
                    .. RiskySettings.Warnings(loaded.Settings),
                ];
                foreach (string warning in warnings)
                {
                    shell.Error.WriteLine($"{path}: warning: {warning}");
                }

                shell.Out.WriteLine($"{path}: valid");
                return ExitCodes.Success;
            }
        );
        return command;
    }

    /// <summary>Files in the configuration folder are for the systemd service, which does not run as root.</summary>
    private static IEnumerable<string> UnreadableByService(Shell shell, string path, StartCheck start) =>
        Path.GetDirectoryName(Path.GetFullPath(path)) != Path.GetFullPath(shell.Paths.ConfigurationDirectory)
            ? []
            : ServiceUser
                .Unreadable([path, .. start.Files])
                .Select(file =>
                    $"the service's user '{ServiceUser.Name}' has no permission to read {file}. "
                    + $"Run: chgrp {ServiceUser.Name} {file} && chmod 640 {file}"
                );

    /// <summary>Loads an existing file.</summary>
    public static SettingsResult Load(Shell shell, string path) =>
        File.Exists(path)
            ? SettingsFile.Load(path, node: null, shell.Paths)
            : throw new CommandFailedException(
                ExitCodes.Negative,
                $"The configuration '{path}' does not exist. Create it with 'lattice config generate N {path}'."
            );

    /// <summary>Prints the mistakes, one per line.</summary>
    public static async Task PrintAsync(TextWriter writer, IReadOnlyList<SettingsError> errors)
    {
        foreach (SettingsError error in errors)
        {
            await writer.WriteLineAsync(error.ToString());
        }
    }
}
