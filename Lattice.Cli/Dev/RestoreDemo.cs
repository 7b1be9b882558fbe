using System.Security.Cryptography;
using System.Text;
using Lattice.Archive.Backups;
using Lattice.Archive.Format;
using Lattice.Cli.Archives;
using Lattice.Cli.Cluster;
using Lattice.Client;
using Lattice.Core.Replay;
using Lattice.Silo.Status;

namespace Lattice.Cli.Dev;

/// <summary>Demonstrates how records that were deleted by mistake come back from the archive.</summary>
internal sealed class RestoreDemo(DevCluster cluster, Shell shell) : Demo(cluster, shell.Out)
{
    private const int Records = 1000;
    private const int Writers = 16;

    /// <summary>Creates an archive with a key in the cluster's folder, and returns its settings.</summary>
    public static Dictionary<string, object> CreateArchive(string root)
    {
        Directory.CreateDirectory(TargetIn(root));
        using var key = new StreamWriter(PrivateFile.Open(KeyFileIn(root)));
        key.WriteLine(Convert.ToBase64String(RandomNumberGenerator.GetBytes(ArchiveKeys.KeyBytes)));
        return new(StringComparer.Ordinal) { ["archive.target"] = TargetIn(root), ["archive.key_file"] = KeyFileIn(root) };
    }

    protected override async Task<string> TourAsync(DevClient watch, ClusterView view, CancellationToken cancellation)
    {
        if (view.Archive is null)
        {
            throw new DemoFailedException($"The cluster in {Cluster.Root} has no archive. Omit --root, or give an empty folder.");
        }

        Say($"All writes go, encrypted, to the archive in {TargetIn(Cluster.Root)}.");
        await using ClusterConnection connection = await ClusterConnection.OpenAsync(Cluster.Location, StepTimeout, cancellation);
        var load = new DemoLoad(connection.Client, Records, Writers);
        await load.RunAsync(cancellation).WaitAsync(StepTimeout, cancellation);
        Say($"Wrote {Records:N0} records below '{DemoLoad.Prefix}'.");
        DateTimeOffset written = TimeProvider.System.GetUtcNow();
        Show(await WaitAsync(watch, v => v.Archive?.Until > written, "the archive to have the records", cancellation));

        DateTimeOffset before = TimeProvider.System.GetUtcNow().AddSeconds(-1);
        Say($"A mistake: deleted {await connection.Client.DeletePrefixAsync(DemoLoad.Prefix, cancellation):N0} records, on all replicas.");
        Require(await load.CountMissingAsync(cancellation) == Records, "Some of the deleted records are still there.");
        await WaitAsync(watch, v => v.Archive?.Until > before, "the archive to reach the mistake", cancellation);

        Say($"Restoring the second before: lattice restore prefix {DemoLoad.Prefix} --at {Moment.Text(Moment.Of(before))}");
        using var archive = new OpenArchive(shell, TargetIn(Cluster.Root), KeyFileIn(Cluster.Root), cancellation);
        using RestoredState state = await archive.RestoreAsync(Moment.Of(before));
        Say(ReplayReport.Of(state).Describe());
        byte[] prefix = Encoding.UTF8.GetBytes(DemoLoad.Prefix);
        var restore = new PrefixRestore(
            connection.Client,
            TimeProvider.System,
            prefix,
            new RestorableSource(() => state.Records(prefix)).Read
        );
        (long restored, _) = await restore.WriteAsync(skipsUnchanged: true, shell.Error, cancellation);
        Say($"Restored {restored:N0} records. Reading them back.");
        Require(await load.CountMissingAsync(cancellation) == 0, "Some records are missing or differ after the restore.");
        return $"all {Records:N0} records are back.";
    }

    public static string TargetIn(string root) => Path.Combine(root, "archive");

    public static string KeyFileIn(string root) => Path.Combine(root, "archive.key");
}
