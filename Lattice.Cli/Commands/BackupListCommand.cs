using System.CommandLine;
using Lattice.Archive.Format;
using Lattice.Cli.Archives;
using Lattice.Cli.Backup;
using Lattice.Cli.Cluster;
using Lattice.Cli.Output;
using Lattice.Core.Snapshots;
using Command = System.CommandLine.Command;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice backup list FILE [PREFIX]</c>: prints the records in a backup.</summary>
internal static class BackupListCommand
{
    public static Command Create(Shell shell)
    {
        var file = new Argument<string>("FILE") { Description = "Backup to read" };
        var prefix = new Argument<string?>("PREFIX") { Description = "Only keys with this prefix", Arity = ArgumentArity.ZeroOrOne };
        var keysOnly = new Option<bool>("--keys-only") { Description = "Omit the values" };
        Option<bool> base64 = CommonOptions.KeyBase64();
        Option<bool> json = CommonOptions.Json();
        var command = new Command("list", "Prints the records in a backup in the format of 'scan'. Needs no cluster.")
        {
            file,
            prefix,
            keysOnly,
            json,
            base64,
            BackupLocation.KeyFile(),
            CommonOptions.Config(),
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                byte[] wanted = DataInvocation.Key(parsed.GetValue(prefix) ?? "", parsed.GetValue(base64));
                using var location = new BackupLocation(shell, parsed, parsed.GetRequiredValue(file), cancellation);
                using var backup = new BackupRecords(location.Fetch(), shell.Error);
                var lines = new LineBuffer(shell);
                await using (lines)
                {
                    ulong now = Moment.Of(TimeProvider.System.GetUtcNow());
                    foreach (SnapshotRecord found in backup.Read(wanted).Where(found => found.Record.VisibleAt(now).Exists))
                    {
                        cancellation.ThrowIfCancellationRequested();
                        await BackupRecords.Export(found).PrintAsync(lines, parsed.GetValue(keysOnly), parsed.GetValue(json));
                    }
                }

                return ExitCodes.Success;
            }
        );
        return command;
    }
}
