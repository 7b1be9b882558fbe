using Lattice.Client;
using Npgsql;

namespace Lattice.Cli.Mirror;

/// <summary>Opens sessions of the database until one becomes the writer, and begins again after a failure.</summary>
internal sealed class MirrorRun(
    LatticeClient client,
    IMirrorSource source,
    MirrorTarget target,
    MirrorLog log,
    CancellationToken cancellation
)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LockPause = TimeSpan.FromMilliseconds(250);

    /// <summary>Runs until the cancellation, or until a failure that only the operator can end.</summary>
    public async Task RunAsync()
    {
        for (bool hasConnected = false; ; await Task.Delay(RetryPause, cancellation))
        {
            try
            {
                await using MirrorDatabase database = await MirrorDatabase.OpenAsync(target, cancellation);
                hasConnected = true;
                await RequireExpiryChangesAsync();
                await WriteUntilAsync(database, isDone: _ => false);
            }
            catch (NpgsqlException e) when (!hasConnected && !e.IsTransient)
            {
                throw Failure(e);
            }
            catch (Exception e) when (MayPass(e))
            {
                log.NoteWaiting($"The mirror waits, and keeps trying. {Describe(e)}");
            }
        }
    }

    /// <summary>Lets the writer verify all rows. If there is none, this process does its work meanwhile.</summary>
    public async Task<MirrorStatus> VerifyAsync()
    {
        try
        {
            await RequireExpiryChangesAsync();
            await using MirrorDatabase database = await MirrorDatabase.OpenAsync(target, cancellation);
            var row = new StatusRow(database);
            if (!await row.ExistsAsync())
            {
                throw new CommandFailedException(
                    ExitCodes.Negative,
                    $"The database has no mirror in the schema '{target.Schema}'. Create it with 'lattice mirror run'."
                );
            }

            await row.RequireSameAsync(source, (await client.GetTopologyAsync(cancellation)).ClusterId);
            DateTime? requested = (await row.RequestVerificationAsync()).RequestedAt;
            return await WriteUntilAsync(database, isDone: status => status.VerifiedAt >= requested);
        }
        catch (Exception e) when (MayPass(e))
        {
            throw Failure(e);
        }
    }

    private static bool MayPass(Exception failure) =>
        failure
            is NpgsqlException
                or System.Net.Sockets.SocketException
                or TimeoutException
                or InvalidDataException
                or (LatticeException and not LatticeAccessException);

    private static string Describe(Exception failure) =>
        failure switch
        {
            PostgresException e => $"PostgreSQL: {e.MessageText} ({e.SqlState})",
            NpgsqlException or System.Net.Sockets.SocketException => $"PostgreSQL: {failure.Message}",
            LatticeWatchExpiredException =>
                "The cluster has dropped changes during the copy. If that recurs, raise [storage] keep_changes_mb.",
            _ => failure.Message,
        };

    private static CommandFailedException Failure(Exception cause) => new(ExitCodes.Unavailable, Describe(cause), cause);

    private async Task<MirrorStatus> WriteUntilAsync(MirrorDatabase database, Func<MirrorStatus, bool> isDone)
    {
        var row = new StatusRow(database);
        ulong cluster = (await client.GetTopologyAsync(cancellation)).ClusterId;
        while (!await database.TryLockAsync())
        {
            if (await row.ExistsAsync() && await row.RequireSameAsync(source, cluster) is var status && isDone(status))
            {
                return status;
            }

            log.NoteWaiting("Another process writes the mirror. This one takes over if that ends.");
            await Task.Delay(LockPause, cancellation);
        }

        return await new MirrorWriter(client, source, database, log, cancellation).RunAsync(isDone);
    }

    private async Task RequireExpiryChangesAsync()
    {
        if (!(await client.GetTopologyAsync(cancellation)).HasExpiryChanges)
        {
            client.RefreshTopology();
            throw new LatticeUnavailableException(
                "Below feature level 7, a mirror could miss a new expiry. "
                    + "Upgrade and start all nodes, and run 'lattice admin finalize-upgrade'."
            );
        }
    }
}
