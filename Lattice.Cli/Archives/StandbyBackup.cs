using Lattice.Archive.Backups;
using Lattice.Archive.Format;
using Lattice.Cli.Backup;
using Lattice.Core.Replay;
using Lattice.Node.Backup;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Archives;

/// <summary>
/// <c>lattice backup</c> on a standby: the newest moment of its source. The command replays that itself, because a reader of the nodes'
/// state would delay a promotion.
/// </summary>
internal static class StandbyBackup
{
    // An idle primary adds a segment each minute.
    private static readonly TimeSpan LongestAge = TimeSpan.FromMinutes(5);

    public static async Task<WrittenBackup> WriteAsync(
        Shell shell,
        StandbySettings standby,
        BackupLocation target,
        bool isForced,
        CancellationToken cancellation
    )
    {
        using var source = new OpenArchive(shell, standby.Source, standby.KeyFile, cancellation);
        ArchivedMoment moment = await source.FindAsync(TimeArgument.Latest);
        if (moment.Timeline.Header.IsEncrypted && target.DefaultKeys is { Current: null })
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                "No backup was made: the primary has an encryption key, and the backup would not use it. "
                    + "Give it with --key-file, or choose --unencrypted."
            );
        }

        bool isOutdated = moment.AtMs < Moment.Before(Moment.Of(TimeProvider.System.GetUtcNow()), LongestAge);
        if (isOutdated && !isForced)
        {
            throw new CommandFailedException(
                ExitCodes.Unavailable,
                $"No backup was made: these nodes are a standby, and {standby.Source} ends at {Moment.Text(moment.AtMs)}. "
                    + "Check 'lattice status' on the primary, or add --force for that moment."
            );
        }

        using RestoredState state = await source.RestoreAsync(moment);
        using IBackupOutput output = target.CreateOutput();
        BackupManifest manifest = BackupManifest.Of(state) with { MayBeOutdated = isOutdated ? true : null };
        return StateExport.Write(shell, state, manifest, output, cancellation);
    }
}
