using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Lattice.Cli.Backup;
using Lattice.Cli.Import;
using Lattice.Cli.Operations;
using Lattice.Cli.Output;
using Lattice.Client;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Command = System.CommandLine.Command;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice restore prefix PREFIX FILE</c>: writes selected records of a backup into a running cluster.</summary>
internal static class RestorePrefixCommand
{
    public static Command Create(Shell shell)
    {
        var prefix = new Argument<string>("PREFIX") { Description = "Prefix of the keys to restore" };
        var file = new Argument<string>("FILE") { Description = "Backup of the cluster or of a node" };
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation" };
        return DataCommand.Create(
            shell,
            "prefix",
            "Writes the records with a prefix from a backup into the running cluster.",
            [prefix, file, yes],
            async (call, cancellation) =>
            {
                byte[] wanted = call.Key(call.Parsed.GetRequiredValue(prefix));
                using var backup = new BackupRecords(Path.GetFullPath(call.Parsed.GetRequiredValue(file)), shell.Error);
                string which = $"whose keys begin with '{ByteText.Escape(wanted)}'";
                string warning = string.Create(
                    CultureInfo.InvariantCulture,
                    $"This resets the records {which} to their values in '{backup.Manifest.Cluster}' at "
                        + $"{backup.Manifest.TakenAt:yyyy-MM-dd HH:mm:ss} UTC. Later changes to them are lost. "
                        + $"Records that are not in the backup stay."
                );
                OperationConfirmation.Require(
                    shell,
                    new OperationPlan { Warning = warning, Confirmation = "yes" },
                    call.Parsed.GetValue(yes)
                );
                long restored = await RestoreAsync(call.Client, backup, wanted, cancellation);
                await (
                    call.Json
                        ? shell.Out.WriteLineAsync(JsonSerializer.Serialize(PrefixReport.Of(wanted, restored), CliJson.Lines.PrefixReport))
                    : restored > 0
                        ? shell.Out.WriteLineAsync(
                            string.Create(CultureInfo.InvariantCulture, $"restored {restored} {(restored == 1 ? "record" : "records")}")
                        )
                    : shell.Error.WriteLineAsync($"lattice: The backup has no records {which}; nothing was changed.")
                );
                return restored > 0 ? ExitCodes.Success : ExitCodes.Negative;
            }
        );
    }

    private static async Task<long> RestoreAsync(LatticeClient client, BackupRecords backup, byte[] prefix, CancellationToken cancellation)
    {
        var writer = new RecordWriter(record => client.PutAsync(record.Key, record.Value, record.TimeToLive, CancellationToken.None));
        try
        {
            DateTimeOffset now = TimeProvider.System.GetUtcNow();
            foreach (ScannedRecord record in backup.Read(prefix, now))
            {
                cancellation.ThrowIfCancellationRequested();
                await writer.AddAsync(
                    new ImportRecord(0, record.Key.ToArray(), record.Record.Value.ToArray(), record.Record.ExpiresAt - now)
                );
            }

            await writer.FinishAsync();
            return writer.Written;
        }
        catch (LatticeException e) when (e is not LatticeAccessException)
        {
            throw new CommandFailedException(
                ExitCodes.Unavailable,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{writer.Written} records or more were restored, then: {e.Message} Repeat the command. "
                        + $"Records that are already restored are written again with the same value."
                ),
                e
            );
        }
    }
}
