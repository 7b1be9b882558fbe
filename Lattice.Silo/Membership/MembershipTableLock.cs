using System.Data.Common;
using System.Net.Sockets;
using Lattice.Protocol.Threading;
using Lattice.Silo.Configuration;
using Microsoft.Data.Sqlite;

namespace Lattice.Silo.Membership;

/// <summary>
/// Serializes changes of the membership table by nodes that start or stop at the same time. After a conflict, Orleans waits for
/// two to four seconds before it retries. A start holds the lock only for some tenths of a second, a stop for some hundredths.
/// The lock is an optimization: after a timeout, the node continues without it.
/// </summary>
internal sealed class MembershipTableLock(NodeSettings settings, TimeProvider time) : ILifecycleParticipant<ISiloLifecycle>
{
    // Key of the advisory lock.
    private const long Key = 0x6C61747469636501;

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMilliseconds(500);

    private IAsyncDisposable? _held;

    public void Participate(ISiloLifecycle observer)
    {
        // The silo enters the table after its grain services, and becomes active in it at the end. In between, it may wait for
        // other nodes, which need the lock in the meantime (StaleSiloCleanup).
        observer.Subscribe(
            nameof(MembershipTableLock),
            ServiceLifecycleStage.AfterRuntimeGrainServices - 1,
            c => AcquireAsync(StartTimeout, c),
            _ => ReleaseAsync()
        );
        observer.Subscribe(nameof(MembershipTableLock), ServiceLifecycleStage.AfterRuntimeGrainServices + 1, _ => ReleaseAsync());
        observer.Subscribe(nameof(MembershipTableLock), ServiceLifecycleStage.ValidateInitialConnectivity - 1, c =>
            AcquireAsync(StartTimeout, c)
        );
        observer.Subscribe(nameof(MembershipTableLock), ServiceLifecycleStage.Active, _ => ReleaseAsync(), AcquireForStopAsync);

        // A stopping silo first sets its status to stopping in this stage. It sets the status to dead last, before it closes its
        // connections.
        observer.Subscribe(
            nameof(MembershipTableLock),
            ServiceLifecycleStage.BecomeActive - 1,
            static _ => Task.CompletedTask,
            _ => ReleaseAsync()
        );
        observer.Subscribe(
            nameof(MembershipTableLock),
            ServiceLifecycleStage.RuntimeInitialize + 2,
            static _ => Task.CompletedTask,
            AcquireForStopAsync
        );
        observer.Subscribe(
            nameof(MembershipTableLock),
            ServiceLifecycleStage.RuntimeInitialize,
            static _ => Task.CompletedTask,
            _ => ReleaseAsync()
        );
    }

    private async Task AcquireForStopAsync(CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(StopTimeout);
        try
        {
            await AcquireAsync(StopTimeout, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is DbException or IOException or SocketException or TimeoutException or OperationCanceledException)
        {
            // The database is unavailable, so there are no conflicts.
            return;
        }
    }

    /// <summary>Waits for the lock until the timeout expires.</summary>
    private async Task AcquireAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        if (settings.Membership.Provider == MembershipProvider.Sqlite)
        {
            string file = $"{new SqliteConnectionStringBuilder(settings.Membership.Connection).DataSource}.turn";
            await UntilAsync(() => Task.FromResult((_held = TryLock(file)) is not null), timeout, cancellation).ConfigureAwait(false);
        }
        else
        {
            DbConnection session = await MembershipDatabase.OpenAsync(settings.Membership, cancellation).ConfigureAwait(false);
            _held = session;
            await UntilAsync(() => TryLockAsync(session, cancellation), timeout, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Releases the lock.</summary>
    private async Task ReleaseAsync()
    {
        if (Interlocked.Exchange(ref _held, null) is { } turn)
        {
            await turn.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task UntilAsync(Func<Task<bool>> taken, TimeSpan timeout, CancellationToken cancellation)
    {
        var poll = new RetryTimer(time, timeout, cancellation);
        while (!await taken().ConfigureAwait(false) && await poll.NextAsync().ConfigureAwait(false)) { }
    }

    /// <summary>Locks a file beside the database. The operating system releases the lock when the process ends.</summary>
    private static FileStream? TryLock(string file)
    {
        try
        {
            return new FileStream(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, bufferSize: 0);
        }
        catch (IOException)
        {
            // Another node holds the lock.
            return null;
        }
    }

    /// <summary>Takes an advisory lock, which PostgreSQL releases when the connection ends.</summary>
    private static async Task<bool> TryLockAsync(DbConnection session, CancellationToken cancellation)
    {
        DbCommand command = session.CreateCommand();
        await using (command.ConfigureAwait(false))
        {
            command.CommandText = $"SELECT pg_try_advisory_lock({Key});";
            return await command.ExecuteScalarAsync(cancellation).ConfigureAwait(false) is true;
        }
    }
}
