using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Lattice.Cli.Cluster;
using Lattice.Cli.Operations;
using Lattice.Cli.Output;
using Lattice.Client;
using Lattice.Etcd.Snapshots;
using Lattice.Grains;
using Lattice.Node.Hosting;
using Lattice.Protocol.Calls;
using Lattice.Silo.Records;

namespace Lattice.Cli.Commands;

/// <summary>Output of <c>lattice etcd import --json</c>.</summary>
internal sealed record EtcdImportOutput(long Revision, long CompactRevision, long Keys, int Leases, int Users, int Roles, bool AuthEnabled);

/// <summary><c>lattice etcd import SNAPSHOT</c>: makes a snapshot of etcd the key space of the etcd endpoint.</summary>
internal static class EtcdCommand
{
    // As Base64, a piece stays below the size of a call.
    private const int PieceBytes = 45 << 10;
    private const int MaxAttempts = 5;

    public static Command Create(Shell shell)
    {
        var file = new Argument<string>("SNAPSHOT") { Description = "File of 'etcdctl snapshot save', of etcd 3.4 to 3.6" };
        var yes = new Option<bool>("--yes") { Description = "Confirm that the snapshot's users can log in" };
        var options = new OperationOptions();
        Command import = options.On(
            new Command("import", "Imports a snapshot of etcd with revisions, history, leases, users and roles: all of it or nothing.")
            {
                file,
                yes,
            }
        );
        import.SetAction(
            async (parsed, cancellation) =>
            {
                ClusterLocation location = ClusterLocator.Of(shell).Locate(parsed.GetValue(options.Config));
                var timeout = TimeSpan.FromSeconds(parsed.GetValue(options.Timeout));
                await using ClusterConnection connection = await ClusterConnection.OpenAsync(location, timeout, cancellation, timeout / 2);
                string path = parsed.GetRequiredValue(file);
                SnapshotImport snapshot = Read(path);
                if (!snapshot.HasChecksum)
                {
                    shell.Error.WriteLine($"lattice: {path} has no checksum. A copy of etcd's database may lack the writes in its log.");
                }

                if (await ActivatesUsersAsync(connection.Administration, snapshot.Summary, cancellation))
                {
                    ConfirmUsers(shell, snapshot, parsed.GetValue(yes));
                }

                EtcdImportOutput done = await ImportAsync(shell, connection.Administration, snapshot, cancellation);
                shell.Out.WriteLine(
                    parsed.GetValue(options.Json) ? JsonSerializer.Serialize(done, CliJson.Indented.EtcdImportOutput) : Describe(done)
                );
                return ExitCodes.Success;
            }
        );
        return new Command("etcd", "Moves the data of an etcd cluster to the etcd endpoint.") { import };
    }

    private static string Describe(EtcdImportOutput done) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"Imported revision {done.Revision}, with the history from {Math.Max(1, done.CompactRevision)} on. Keys: {done.Keys:N0}, "
                + $"leases: {done.Leases:N0}, users: {done.Users:N0}, roles: {done.Roles:N0}."
        );

    /// <summary>In a cluster with tokens, users can log in also if the snapshot has authentication off.</summary>
    private static async Task<bool> ActivatesUsersAsync(
        LatticeAdminClient cluster,
        SnapshotSummary snapshot,
        CancellationToken cancellation
    )
    {
        if (snapshot.Users == 0)
        {
            return false;
        }

        ClusterStatus status = await cluster.StatusAsync(cancellation: cancellation);
        return status.Nodes.Any(node => node.Protections?.Contains(Protection.Tokens) == true);
    }

    private static void ConfirmUsers(Shell shell, SnapshotImport snapshot, bool isAgreed)
    {
        IEnumerable<string> names = snapshot.UserNames.Select(name => ByteText.Escape(Encoding.UTF8.GetBytes(name)));
        string warning =
            (snapshot.Summary.RequiresUsers ? "" : "Authentication is off in the snapshot, so any client of etcd may have added users. ")
            + "These users can log in with the passwords and roles that they have in the snapshot, also if those were withdrawn since: "
            + $"{string.Join(", ", names)}.";
        OperationConfirmation.Require(shell, new OperationPlan { Warning = warning, Confirmation = "yes" }, isAgreed);
    }

    private static async Task<EtcdImportOutput> ImportAsync(
        Shell shell,
        LatticeAdminClient cluster,
        SnapshotImport snapshot,
        CancellationToken cancellation
    )
    {
        ulong id = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1;
        for (int attempt = 1; !await SendAsync(shell, cluster, snapshot.Messages(id, PieceBytes), cancellation); attempt++)
        {
            const string Interrupted = "A change of the leader or another import has interrupted this one.";
            shell.Error.WriteLine(
                attempt < MaxAttempts
                    ? $"lattice: {Interrupted} It begins again."
                    : throw new CommandFailedException(
                        ExitCodes.Unavailable,
                        $"{Interrupted} Nothing was imported. Check 'lattice status'."
                    )
            );
        }

        SnapshotSummary has = snapshot.Summary;
        return new EtcdImportOutput(has.Revision, has.Compacted, has.Keys, has.Leases, has.Users, has.Roles, has.RequiresUsers);
    }

    private static SnapshotImport Read(string path)
    {
        try
        {
            using FileStream file = File.OpenRead(path);
            return file.CanSeek ? new SnapshotImport(file) : throw new InvalidDataException("it is not a regular file");
        }
        catch (InvalidDataException e)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"{path} cannot be imported, because {e.Message}. Nothing was changed. Save a new one with 'etcdctl snapshot save FILE'.",
                e
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException(ExitCodes.Negative, $"The snapshot {path} cannot be read: {e.Message}", e);
        }
    }

    // A snapshot above the quota has its own error, so etcd's word for that means the disk here.
    private static CommandFailedException Rejected(string reason) =>
        reason.EndsWith("database space exceeded", StringComparison.Ordinal)
            ? new(
                ExitCodes.Unavailable,
                "Nothing was imported: the nodes have less free space than [storage] reserve_mb. 'lattice status --verbose' shows it. "
                    + "Free some space, and repeat the command."
            )
            : new(ExitCodes.Negative, $"Nothing was imported: {reason.Split(": ", 2)[^1]}");

    /// <summary>Returns false if the import was interrupted.</summary>
    private static async Task<bool> SendAsync(
        Shell shell,
        LatticeAdminClient cluster,
        IEnumerable<(byte[] Message, int ImageBytes, bool IsLast)> pieces,
        CancellationToken cancellation
    )
    {
        var progress = new TransferProgress(shell, "importing");
        try
        {
            long bytes = 0;
            foreach ((byte[] message, int imageBytes, bool isLast) in pieces)
            {
                var import = new EtcdImport(message, isLast ? Shell.Operator : null);
                EtcdResult result = await cluster.ImportEtcdAsync(import, cancellation);
                if (result.Rejection is { } reason)
                {
                    throw Rejected(reason);
                }

                if (!result.HasChanged)
                {
                    return false;
                }

                progress.Report(bytes += imageBytes);
            }

            return true;
        }
        finally
        {
            progress.Done();
        }
    }
}
