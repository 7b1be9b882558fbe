using Lattice.Core.Catalog;
using Lattice.Grains.Requests;
using Lattice.Node.Routing;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Embedded.Membership;

/// <summary>
/// Orleans' membership table in the system group. It is replicated by Raft and needs no other component. Concurrent changes of
/// different rows do not conflict; after a conflict, Orleans would wait for seconds.
/// </summary>
/// <remarks>
/// Orleans assigns version numbers as if there were no concurrent changes, and a silo stops if it is missing from a newer table.
/// Therefore, a silo is added to the table before Orleans first reads it. A read never returns a table that is older than this
/// silo's last write.
///
/// Orleans cannot run without a table, but operators need a node most when there is no majority. A node that starts without a
/// majority uses a private table, which contains only this node. It joins the cluster's table as soon as there is a majority.
/// </remarks>
internal sealed partial class ReplicatedMembershipTable(
    ISystemRecords system,
    ILocalSiloDetails self,
    IHostApplicationLifetime lifetime,
    TimeProvider time,
    ILogger<ReplicatedMembershipTable> logger
) : ICancellableMembershipTable, ILifecycleParticipant<ISiloLifecycle>
{
    // An election after a simultaneous start takes one to two seconds.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(4);

    // A silo that is no node may start before the nodes.
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan PauseWhileAlone = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();

    // The latest record that was read or written.
    private SiloRecord _known = SiloRecord.Empty;

    // Private table of this silo; null: it uses the cluster's table.
    private SiloRecord? _own;

    // While a silo joins, it sees only itself. Otherwise, it would become active only after it had reached every silo in the
    // table, including dead ones. A silo that starts with a majority need not wait for them.
    private volatile bool _isJoining = true;
    private bool _cannotTellOthers;

    /// <summary>Raised when this silo has changed from its private table to the cluster's table.</summary>
    public event Action? Entered;

    /// <summary>
    /// Whether the silo may start without a majority. A silo that is no node serves only the application's grains, of which there
    /// must not be a second activation.
    /// </summary>
    public bool MayStartAlone { get; init; } = true;

    /// <summary>Whether the membership was moved back to a database, according to this silo's last read.</summary>
    public bool HasMovedToDatabase => Known().HasMovedToDatabase;

    private bool IsStopping => lifetime.ApplicationStopping.IsCancellationRequested;

    public void Participate(ISiloLifecycle observer) =>
        observer.Subscribe(nameof(ReplicatedMembershipTable), ServiceLifecycleStage.ValidateInitialConnectivity + 1, _ =>
        {
            _isJoining = false;
            return Task.CompletedTask;
        });

    /// <summary>Adds this silo to the table.</summary>
    public async Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken = default)
    {
        var joining = new MembershipEntry
        {
            SiloAddress = self.SiloAddress,
            SiloName = self.Name,
            HostName = self.DnsHostName,
            Status = SiloStatus.Joining,
            ProxyPort = self.GatewayAddress?.Endpoint.Port ?? 0,
            StartTime = Now(),
        };

        // If the files of all nodes have this provider, the record contains the membership, wherever it was before.
        if (
            !await WriteAsync(
                    record =>
                        record.Find(self.SiloAddress) is null
                            ? (record.HasMovedToDatabase ? record with { Moves = record.Moves + 1 } : record).With(joining)
                            : record,
                    MayStartAlone ? StartTimeout : JoinTimeout,
                    cancellationToken
                )
                .ConfigureAwait(false)
        )
        {
            if (!MayStartAlone)
            {
                throw new TimeoutException(
                    "No majority of the Lattice nodes answered, so this silo cannot join the cluster. Check that the nodes run, and that "
                        + "Peers and ClusterName of JoinLattice are those of AddLattice on the nodes."
                );
            }

            await StartAloneAsync(joining).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the number of moves according to the cluster; null: there is no majority.</summary>
    public async Task<int?> CountMovesAsync(CancellationToken cancellation) =>
        await ReadAsync(Timeout, cancellation).ConfigureAwait(false) is ({ Moves: var moves }, _) ? moves : null;

    /// <summary>Returns the number of moves as applied on this node.</summary>
    public async Task<int> CountMovesHereAsync() =>
        await system.ReadHereAsync(SiloRecord.Key).ConfigureAwait(false) is { Revision: not 0 } here
            ? SiloRecord.Decode(here.Value.Span).Moves
            : 0;

    /// <summary>Copies the table from a database to the system group.</summary>
    /// <param name="table">The table, which no longer changes.</param>
    /// <param name="moves">Number of moves, including this one.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    /// <returns>False if there is no majority.</returns>
    public Task<bool> TakeOverAsync(MembershipTableData table, int moves, CancellationToken cancellation) =>
        WriteAsync(record => record.Moves >= moves ? record : record.TakeOver(table, moves), Timeout, cancellation);

    /// <summary>Ends the use of the record. No silo can change it afterwards.</summary>
    /// <returns>False if there is no majority.</returns>
    public Task<bool> LeaveAsync(CancellationToken cancellation) =>
        WriteAsync(
            record => record.Moves % 2 == 0 ? record : record with { Version = record.Version + 1, Moves = record.Moves + 1 },
            Timeout,
            cancellation
        );

    public async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken = default)
    {
        SiloRecord record = await ReadAsync(cancellationToken).ConfigureAwait(false);
        return (_isJoining ? record with { Silos = [.. record.Silos.Where(row => row.Is(self.SiloAddress))] } : record).ToTable(Now());
    }

    public async Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken = default)
    {
        SiloRecord record = await ReadAsync(cancellationToken).ConfigureAwait(false);
        return (record with { Silos = [.. record.Silos.Where(row => row.Is(key))] }).ToTable(Now());
    }

    public Task<bool> InsertRowAsync(MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        ChangeAsync(entry, record => record.Find(entry.SiloAddress) is null ? record.With(entry) : null, cancellationToken);

    public Task<bool> UpdateRowAsync(
        MembershipEntry entry,
        string etag,
        TableVersion tableVersion,
        CancellationToken cancellationToken = default
    ) => ChangeAsync(entry, record => record.Find(entry.SiloAddress)?.ETag == etag ? record.Update(entry) : null, cancellationToken);

    /// <summary>Does nothing, because failure detection does not use IAmAlive times.</summary>
    public Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken = default) => Task.CompletedTask;

    public Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken = default) =>
        WriteAsync(record => record with { Version = record.Version + 1, Silos = [] }, Timeout, cancellationToken);

    /// <summary>Removes silos that died before a time. Those of nodes are also removed when the node starts again.</summary>
    public Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken = default) =>
        Own() is null
            ? WriteAsync(record => record.WithoutDefunct(beforeDate.UtcDateTime), Timeout, cancellationToken)
            : Task.CompletedTask;

    private DateTime Now() => time.GetUtcNow().UtcDateTime;

    /// <summary>Returns the latest table. Without a majority, returns the last known one, with which Orleans continues.</summary>
    private async Task<SiloRecord> ReadAsync(CancellationToken cancellation)
    {
        if (Own() is { } alone)
        {
            return alone;
        }

        if (!IsStopping)
        {
            await ReadAsync(Timeout, cancellation).ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
        }
        else
        {
            // A stop must not wait for a majority. But the silo has to learn which others have ended, or it waits for their answers.
            await RefreshHereAsync().WaitAtMostAsync(StopTimeout, time, cancellation).ConfigureAwait(false);
        }

        return Known();
    }

    private async Task RefreshHereAsync()
    {
        if (await system.ReadHereAsync(SiloRecord.Key).ConfigureAwait(false) is { Revision: not 0 } here)
        {
            Remember(SiloRecord.Decode(here.Value.Span));
        }
    }

    private async Task<(SiloRecord Record, SystemValue Stored)?> ReadAsync(TimeSpan within, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(within);
        SiloRecord before = Known();
        if (await system.ReadAsync(SiloRecord.Key, deadline.Token).ConfigureAwait(false) is not { } stored)
        {
            return null;
        }

        SiloRecord read = stored.Revision != 0 ? SiloRecord.Decode(stored.Value.Span) : SiloRecord.Empty;
        if (HasGoneBack(before, read))
        {
            // Orleans ignores a table unless its version is new, so this silo would keep the one of an abandoned history.
            read = read with { Version = before.Version + 1 };
            byte[] value = read.Encode();
            if (
                await system.WriteAsync(SiloRecord.Key, value, stored, deadline.Token).ConfigureAwait(false)
                is not { Status: CommandStatus.Done } done
            )
            {
                return null;
            }

            stored = new SystemValue(done.Revision, value);
        }

        Remember(read);
        return (read, stored);
    }

    private static bool HasGoneBack(SiloRecord known, SiloRecord read) =>
        read.Version < known.Version || (read.Version == known.Version && !read.Encode().AsSpan().SequenceEqual(known.Encode()));

    private async Task<bool> ChangeAsync(MembershipEntry entry, Func<SiloRecord, SiloRecord?> change, CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (_own is not null)
            {
                if (change(_own) is not { } changed)
                {
                    return false;
                }

                _own = changed;
                return true;
            }
        }

        if (!IsStopping)
        {
            // An earlier attempt with an unknown outcome may have succeeded. Then the row already has the wanted content, in a
            // version that the caller does not know.
            var wanted = SiloRow.Of(entry, 0);
            return await WriteAsync(
                    record =>
                        record.HasMovedToDatabase
                            ? null
                            : change(record) ?? (record.Find(entry.SiloAddress)?.Says(wanted) == true ? record : null),
                    Timeout,
                    cancellation
                )
                .ConfigureAwait(false);
        }

        // A stopping node has notified its peers' replicas, and Orleans notifies the other silos. The next start removes the row.
        if (
            !_cannotTellOthers
            && !await WriteAsync(record => record.HasMovedToDatabase ? null : change(record), StopTimeout, cancellation)
                .ConfigureAwait(false)
        )
        {
            _cannotTellOthers = true;
        }

        return true;
    }

    /// <summary>Changes the cluster's table.</summary>
    /// <param name="change">Returns the changed record. The same object: no change is necessary; null: the change is
    /// impossible.</param>
    /// <param name="within">Timeout.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    /// <returns>Whether the table has the wanted content.</returns>
    private async Task<bool> WriteAsync(Func<SiloRecord, SiloRecord?> change, TimeSpan within, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(within);
        while (
            !deadline.IsCancellationRequested && await ReadAsync(within, deadline.Token).ConfigureAwait(false) is ({ } record, var stored)
        )
        {
            SiloRecord? changed = change(record);
            if (changed is null || ReferenceEquals(changed, record))
            {
                return changed is not null;
            }

            if (
                await system.WriteAsync(SiloRecord.Key, changed.Encode(), stored, deadline.Token).ConfigureAwait(false) is
                { Status: CommandStatus.Done }
            )
            {
                Remember(changed);
                return true;
            }
        }

        cancellation.ThrowIfCancellationRequested();
        return false;
    }

    private SiloRecord Known()
    {
        lock (_gate)
        {
            return _known;
        }
    }

    private SiloRecord? Own()
    {
        lock (_gate)
        {
            return _own;
        }
    }

    private void Remember(SiloRecord record)
    {
        lock (_gate)
        {
            if (record.Version > _known.Version)
            {
                _known = record;
            }
        }
    }

    private async Task StartAloneAsync(MembershipEntry joining)
    {
        // The version exceeds the known one of the cluster's table, so that Orleans accepts the private table as new.
        SystemValue? here = await system.ReadHereAsync(SiloRecord.Key).ConfigureAwait(false);
        int version = here is { Revision: not 0 } last ? SiloRecord.Decode(last.Value.Span).Version : 0;
        lock (_gate)
        {
            _own = new SiloRecord { Version = version }.With(joining);
        }

        LogAlone();
        _ = JoinAsync();
    }

    /// <summary>Waits for a majority, and then copies this silo's row to the cluster's table.</summary>
    private async Task JoinAsync()
    {
        while (!IsStopping)
        {
            try
            {
                SiloRecord mine = Own()!;
                SiloRow row = mine.Find(self.SiloAddress)!;
                if (
                    await WriteAsync(record => record.With(row.ToEntry(Now()), above: mine.Version), Timeout, lifetime.ApplicationStopping)
                        .ConfigureAwait(false) && HasEntered(mine)
                )
                {
                    LogEntered();
                    Entered?.Invoke();
                    return;
                }
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                LogNotEntered(e);
            }
            catch (OperationCanceledException)
            {
                return;
            }

            await Task.Delay(PauseWhileAlone, time, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private bool HasEntered(SiloRecord entered)
    {
        lock (_gate)
        {
            if (!ReferenceEquals(_own, entered))
            {
                return false;
            }

            _own = null;
            return true;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "This node cannot reach a majority of the system group. It starts alone, and joins the cluster when there is "
            + "a majority. Until then, it serves no reads or writes. 'lattice status' shows the missing nodes"
    )]
    private partial void LogAlone();

    [LoggerMessage(Level = LogLevel.Information, Message = "This node has reached a majority and has joined the cluster")]
    private partial void LogEntered();

    [LoggerMessage(Level = LogLevel.Error, Message = "This node could not join the membership table and retries")]
    private partial void LogNotEntered(Exception exception);
}
