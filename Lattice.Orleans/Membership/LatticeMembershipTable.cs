using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Recipes;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Lattice.Protocol.Streams;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans.Membership;

/// <summary>
/// Stores the membership of an Orleans cluster in one record, <c>SERVICE/members/CLUSTER</c>. So each read shows one moment, and
/// a change of a row and of the table's version is atomic.
/// </summary>
internal class LatticeMembershipTable(IOptions<LatticeClusteringOptions> options, ProviderClients clients, IOptions<ClusterOptions> cluster)
    : IMembershipTable
{
    // This silo, after it was added; and the last table that had it.
    private SiloAddress? _self;
    private SiloTable _known = SiloTable.Empty;

    // The last table that had this silo before the cluster lost writes.
    private SiloTable? _beforeLoss;

    /// <summary>Connects, and reads the table. Its record is created with the first silo.</summary>
    public virtual async Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken = default)
    {
        await ReadAllAsync(cancellationToken).ConfigureAwait(false);
        await RequireWriteGrantAsync(cancellationToken).ConfigureAwait(false);
    }

    public virtual async Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken = default)
    {
        ILatticeClient lattice = await clients.GetAsync(options.Value).ConfigureAwait(false);
        await lattice.DeleteAsync(KeyOf(clusterId), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Removes the silos that are not active and gave no sign of life since the given time.</summary>
    public virtual Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken = default) =>
        ChangeAsync(table => table.WithoutDefunct(beforeDate), cancellationToken);

    public virtual async Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken = default)
    {
        (SiloTable table, _) = await ReadAsync(cancellationToken).ConfigureAwait(false);
        return table.ToData(table.Find(key) is { } row ? [row] : []);
    }

    public virtual async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken = default)
    {
        (SiloTable table, _) = await ReadAsync(cancellationToken).ConfigureAwait(false);
        if (_beforeLoss is not null)
        {
            // Orleans ends this process when it gets the table. Silos of version 0.6.0 learn of their death only from the stored one.
            // This silo has to stop even if that write fails.
            await ((Task)ChangeAsync(read => read, cancellationToken)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return table.ToData(table.Silos);
    }

    /// <summary>Adds a silo if it is missing and the table still has the version that the caller has read.</summary>
    public virtual Task<bool> InsertRowAsync(
        MembershipEntry entry,
        TableVersion tableVersion,
        CancellationToken cancellationToken = default
    )
    {
        _self = entry.SiloAddress;
        return ChangeAsync(
            table => table.HasETag(tableVersion) && table.Find(entry.SiloAddress) is null ? table.With(entry) : null,
            cancellationToken
        );
    }

    /// <summary>Replaces a row if it and the table still have the versions that the caller has read.</summary>
    public virtual Task<bool> UpdateRowAsync(
        MembershipEntry entry,
        string etag,
        TableVersion tableVersion,
        CancellationToken cancellationToken = default
    ) =>
        ChangeAsync(
            table =>
                table.HasETag(tableVersion) && table.Find(entry.SiloAddress) is { } row && SiloTable.ETagOf(row.Changed) == etag
                    ? table.With(entry)
                    : null,
            cancellationToken
        );

    /// <summary>
    /// Sets the time of the silo's last heartbeat. The table keeps its version, and the row its ETag. If the table was lost, the silo
    /// registers again: without its row, new silos and clients would not find it.
    /// </summary>
    public virtual Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken = default)
    {
        SiloTable known = _known;
        return ChangeAsync(
            table =>
                table.Find(entry.SiloAddress) is { } row ? table.WithHeartbeat(row, entry.IAmAliveTime)
                : known.Find(entry.SiloAddress) is { } lost ? table.Restore(known, lost with { IAmAlive = entry.IAmAliveTime })
                : null,
            cancellationToken
        );
    }

    // Orleans 10.2 has only these overloads. Later versions bind to those with a cancellation, because they are virtual.
    Task IMembershipTable.InitializeMembershipTable(bool tryInitTableVersion) => InitializeMembershipTableAsync(tryInitTableVersion);

    Task IMembershipTable.DeleteMembershipTableEntries(string clusterId) => DeleteMembershipTableEntriesAsync(clusterId);

    Task IMembershipTable.CleanupDefunctSiloEntries(DateTimeOffset beforeDate) => CleanupDefunctSiloEntriesAsync(beforeDate);

    Task<MembershipTableData> IMembershipTable.ReadRow(SiloAddress key) => ReadRowAsync(key);

    Task<MembershipTableData> IMembershipTable.ReadAll() => ReadAllAsync();

    Task<bool> IMembershipTable.InsertRow(MembershipEntry entry, TableVersion tableVersion) => InsertRowAsync(entry, tableVersion);

    Task<bool> IMembershipTable.UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        UpdateRowAsync(entry, etag, tableVersion);

    Task IMembershipTable.UpdateIAmAlive(MembershipEntry entry) => UpdateIAmAliveAsync(entry);

    private byte[] KeyOf(string clusterId) => RecordKey.Prefix(cluster.Value.ServiceId, Folders.Members, clusterId)[..^1];

    /// <summary>Deletes a key that never exists. Orleans would repeat a refused join for five minutes, and then report a timeout.</summary>
    private async Task RequireWriteGrantAsync(CancellationToken cancellation)
    {
        ILatticeClient lattice = await clients.GetAsync(options.Value).ConfigureAwait(false);
        byte[] unused = [.. KeyOf(cluster.Value.ClusterId), (byte)'/'];
        await lattice.DeleteAsync(unused, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns the table, in which the silos that may have seen lost writes are dead. The next change stores that.</summary>
    private async Task<(SiloTable Table, Expected Stored)> ReadAsync(CancellationToken cancellation)
    {
        ILatticeClient lattice = await clients.GetAsync(options.Value).ConfigureAwait(false);

        // In this order, the known table is not newer than the record, and the record is not newer than the history.
        SiloTable known = _known;
        LatticeRecord? record = await lattice.GetAsync(KeyOf(cluster.Value.ClusterId), cancellation: cancellation).ConfigureAwait(false);
        HistoryIds history = IClientHistory.Of(lattice);

        SiloTable stored = record is null ? SiloTable.Empty : SiloTable.Decode(record.Value.Span);

        // The version shows some losses also where the history does not: with nodes of 0.6.0, or behind an application's own client.
        if (history.MayLackWritesOf(known.History) || stored.HasGoneBackFrom(known))
        {
            _beforeLoss ??= known;
        }

        SiloTable table = _beforeLoss is { } lost ? stored.In(history).WithDead(lost) : stored.In(history);
        Remember(table);
        return (table, record is null ? Expected.Absent : Expected.Revision(record.Revision));
    }

    private void Remember(SiloTable table)
    {
        if (_self is not null && table.Find(_self) is not null)
        {
            _known = table;
        }
    }

    /// <summary>Changes the table, and tries again if another silo has changed it at the same time.</summary>
    /// <param name="change">Returns the changed table; null if the change is not allowed.</param>
    /// <param name="cancellation">Cancels the change.</param>
    /// <returns>Whether the table was changed.</returns>
    private async Task<bool> ChangeAsync(Func<SiloTable, SiloTable?> change, CancellationToken cancellation)
    {
        ILatticeClient lattice = await clients.GetAsync(options.Value).ConfigureAwait(false);
        while (true)
        {
            (SiloTable table, Expected stored) = await ReadAsync(cancellation).ConfigureAwait(false);
            if (change(table) is not { } changed)
            {
                return false;
            }

            CompareAndSetResult result = await lattice
                .CompareAndSetAsync(KeyOf(cluster.Value.ClusterId), stored, changed.Encode(), cancellation: cancellation)
                .ConfigureAwait(false);
            if (result.Succeeded)
            {
                Remember(changed);
                return true;
            }
        }
    }
}
