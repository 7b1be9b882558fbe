using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Core.Disk;
using Lattice.Node.Hosting;
using Lattice.Node.Standby;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Archives;

/// <summary>The cluster that writes the <c>[standby] source</c> of a node.</summary>
internal static class OtherSite
{
    /// <summary>Refuses a restore that would make a second primary. A source that cannot be read only causes a warning.</summary>
    public static async Task RequireStoppedAsync(Shell shell, NodeSettings settings, CancellationToken cancellation)
    {
        var node = new NodeInfo(settings, TimeProvider.System.GetUtcNow());
        string source = settings.Standby.Source;
        if (node.Standby is not { } policy || (source == settings.Archive.Target && !StandbyNode.IsDue(node, new PhysicalDisk())))
        {
            return;
        }

        try
        {
            using IArchiveTarget target = CommandTarget.Open(shell, source);
            var root = new ArchiveRoot(new ObjectStore(target, TimeProvider.System, cancellation), policy.Source.LoadKeys);
            if (
                await FindLastWriteAsync(root) is { } writtenMs
                && writtenMs > Moment.Before(Moment.Of(node.StartedAt), policy.LongestSilence)
            )
            {
                throw new CommandFailedException(
                    ExitCodes.Negative,
                    $"Nothing was restored, because two sites would serve different data. The primary has written to {source} at "
                        + $"{Moment.Text(writtenMs)}. Restore on that site, with --from if the moment is in another archive. "
                        + $"If it is lost, run 'lattice admin promote' here, "
                        + $"or repeat this command after {policy.LongestSilence.TotalSeconds:0} s."
                );
            }
        }
        catch (IOException e)
        {
            await shell.Error.WriteLineAsync(
                $"lattice: Make sure that the cluster of {source} is stopped. That was not checked: {e.Message}"
            );
        }
    }

    /// <summary>Returns null if the archive is empty, or sealed.</summary>
    private static async Task<ulong?> FindLastWriteAsync(ArchiveRoot root) =>
        await SourceSurvey.TakeAsync(root) is { Current: { } current, Seal: null } && await current.FindLastAsync() is { } last
            ? (await current.ReadAsync(last)).CompleteMs
            : null;
}
