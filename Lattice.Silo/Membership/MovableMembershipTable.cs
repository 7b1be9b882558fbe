using Lattice.Embedded.Membership;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Membership;

/// <summary>
/// Membership table of a node with a configured database. The table is in the database, or in the system group after <c>lattice
/// admin move-membership</c>. All nodes follow a move at runtime.
/// </summary>
/// <remarks>
/// Both places store the number of moves, and the higher number determines the current place. A move first ends the use of the
/// old place, so that no silo can change the table there. Then, any node that notices the move copies the table to the new place.
/// The move is therefore completed even if the node that started it fails.
/// </remarks>
internal sealed partial class MovableMembershipTable(
    ResilientMembershipTable database,
    ReplicatedMembershipTable cluster,
    MembershipRestorer restorer,
    IHostApplicationLifetime lifetime,
    ILogger<MovableMembershipTable> logger
) : ICancellableMembershipTable, IMovableMembershipTable, IDisposable
{
    private readonly SemaphoreSlim _settling = new(1);
    private volatile Place _place;
    private volatile bool _replicasRun;

    public event Action? Moved;

    private enum Place
    {
        Database,

        /// <summary>The system group.</summary>
        Cluster,

        /// <summary>A move is in progress, and the table cannot be changed.</summary>
        Between,
    }

    public string? Failure => IsInUse ? database.Failure : null;

    public bool IsInUse => _place != Place.Cluster;

    /// <summary>Whether the table was ever moved.</summary>
    public bool HasMoved { get; private set; }

    /// <summary>Whether the last access to the database succeeded. True if the database is not in use.</summary>
    public bool IsReachable => !IsInUse || database.IsReachable;

    public async Task LocateAsync(CancellationToken cancellation)
    {
        // Orleans initializes only the current table.
        await database.InitializeMembershipTableAsync(tryInitTableVersion: true, cancellation).ConfigureAwait(false);
        int moves = await restorer.CountMovesAsync(cancellation).ConfigureAwait(false);
        (_place, HasMoved) = (IsOdd(moves) ? Place.Cluster : Place.Database, moves > 0);
    }

    public void OnReplicasStarted() => _replicasRun = true;

    public async Task MoveAsync(bool toDatabase, CancellationToken cancellation)
    {
        if (!toDatabase)
        {
            await restorer.LeaveAsync(cancellation).ConfigureAwait(false);
        }
        else if (!await cluster.LeaveAsync(cancellation).ConfigureAwait(false))
        {
            throw new TimeoutException("The system group has no majority at present.");
        }

        await CompleteMoveAsync(cancellation).ConfigureAwait(false);
    }

    public async Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken = default)
    {
        // A move back to the database may have started while this node was down.
        if (!IsInUse && await cluster.CountMovesAsync(cancellationToken).ConfigureAwait(false) is { } moves && !IsOdd(moves))
        {
            await CompleteMoveAsync(cancellationToken).ConfigureAwait(false);
        }

        await Current.InitializeMembershipTableAsync(tryInitTableVersion, cancellationToken).ConfigureAwait(false);
    }

    public async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken = default)
    {
        MembershipTableData read = await Current.ReadAllAsync(cancellationToken).ConfigureAwait(false);
        if (IsStopping || !await IsMovingAsync(cancellationToken).ConfigureAwait(false))
        {
            return read;
        }

        await CompleteMoveAsync(cancellationToken).ConfigureAwait(false);
        return _place == Place.Between ? read : await Current.ReadAllAsync(cancellationToken).ConfigureAwait(false);
    }

    public Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken = default) =>
        Current.ReadRowAsync(key, cancellationToken);

    public async Task<bool> InsertRowAsync(
        MembershipEntry entry,
        TableVersion tableVersion,
        CancellationToken cancellationToken = default
    ) => _place != Place.Between && await Current.InsertRowAsync(entry, tableVersion, cancellationToken).ConfigureAwait(false);

    public async Task<bool> UpdateRowAsync(
        MembershipEntry entry,
        string etag,
        TableVersion tableVersion,
        CancellationToken cancellationToken = default
    ) =>
        _place == Place.Between
            ? IsStopping
            : await Current.UpdateRowAsync(entry, etag, tableVersion, cancellationToken).ConfigureAwait(false);

    public Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken = default) =>
        Current.UpdateIAmAliveAsync(entry, cancellationToken);

    public Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken = default) =>
        Current.DeleteMembershipTableEntriesAsync(clusterId, cancellationToken);

    public Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken = default) =>
        Current.CleanupDefunctSiloEntriesAsync(beforeDate, cancellationToken);

    public void Dispose() => _settling.Dispose();

    // While the node stops, Orleans notifies the other silos directly. The replicas, which know of moves, stop first.
    private bool IsStopping => lifetime.ApplicationStopping.IsCancellationRequested;

    private IMembershipTable Current => _place == Place.Cluster ? cluster : database;

    private static bool IsOdd(int moves) => moves % 2 != 0;

    private async Task<bool> IsMovingAsync(CancellationToken cancellation) =>
        _place switch
        {
            Place.Cluster => cluster.HasMovedToDatabase,
            Place.Between => true,

            // Checked after the read: a table that is read after the start of a move must not be the basis of a change. If the
            // database was replaced by an old or empty one, the node's own replica still knows of the move.
            _ => IsOdd(await restorer.CountMovesAsync(cancellation).ConfigureAwait(false))
                || (_replicasRun && IsOdd(await cluster.CountMovesHereAsync().ConfigureAwait(false))),
        };

    /// <summary>Determines where the table is, and copies it there if no other node has done so.</summary>
    private async Task CompleteMoveAsync(CancellationToken cancellation)
    {
        await _settling.WaitAsync(cancellation).ConfigureAwait(false);
        Place before = _place;
        try
        {
            _place = Place.Between;
            int there = await restorer.CountMovesAsync(cancellation).ConfigureAwait(false);
            if (await cluster.CountMovesAsync(cancellation).ConfigureAwait(false) is not { } here)
            {
                return;
            }

            if (IsOdd(Math.Max(here, there)))
            {
                await MoveToClusterAsync(here, there, cancellation).ConfigureAwait(false);
            }
            else
            {
                await MoveToDatabaseAsync(here, there, cancellation).ConfigureAwait(false);
            }
        }
        finally
        {
            _settling.Release();
        }

        if (_place != before && _place != Place.Between)
        {
            HasMoved = true;
            LogMoved(IsInUse ? "the database" : "the cluster itself");
            Moved?.Invoke();
        }
    }

    private async Task MoveToClusterAsync(int here, int there, CancellationToken cancellation)
    {
        if (
            here < there
            && !await cluster
                .TakeOverAsync(await database.ReadAllAsync(cancellation).ConfigureAwait(false), there, cancellation)
                .ConfigureAwait(false)
        )
        {
            return;
        }

        if (here > there)
        {
            // The database was lost or restored from a backup, and this node has started with it. The node restarts when it is
            // missing from the table in the system group, and then uses that table.
            await restorer.LeaveAsync(cancellation).ConfigureAwait(false);
        }

        _place = Place.Cluster;
    }

    private async Task MoveToDatabaseAsync(int here, int there, CancellationToken cancellation)
    {
        if (here > there)
        {
            await restorer
                .ReturnAsync(await cluster.ReadAllAsync(cancellation).ConfigureAwait(false), here, cancellation)
                .ConfigureAwait(false);
        }

        _place = Place.Database;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The membership was moved. It is now stored in {Place}")]
    private partial void LogMoved(string place);
}
