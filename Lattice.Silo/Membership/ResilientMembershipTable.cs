using Lattice.Embedded.Membership;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Membership;

/// <summary>
/// Membership table in a database, which survives the loss of that database. Orleans continues while the table is unavailable,
/// but trusts a table that was emptied, deleted or restored from a backup. A node that starts then would be alone in the new
/// table. As soon as that table had more changes than the old one, the running silos would be missing from it and end their
/// processes. Therefore, this silo remembers the table that it read last. If it is missing from the stored table, or the stored
/// table is older, it restores the remembered one. A silo that stops during an outage does not wait for the database. It notifies
/// the other silos directly, and the next start of the node corrects the table.
/// </summary>
/// <param name="table">Table in the database.</param>
/// <param name="restorer">Restores the table.</param>
/// <param name="self">This silo.</param>
/// <param name="view">Returns the current membership, which includes changes that other silos have reported directly.</param>
/// <param name="lifetime">Tells when the process stops.</param>
/// <param name="time">Clock.</param>
/// <param name="logger">Log of the node.</param>
internal sealed partial class ResilientMembershipTable(
    IMembershipTable table,
    MembershipRestorer restorer,
    ILocalSiloDetails self,
    Func<ClusterMembershipSnapshot> view,
    IHostApplicationLifetime lifetime,
    TimeProvider time,
    ILogger<ResilientMembershipTable> logger
) : ICancellableMembershipTable
{
    // A shorter failure is no outage: another node may lock the SQLite file, or a connection may break.
    private static readonly TimeSpan ShortestOutage = TimeSpan.FromSeconds(5);

    // Timeout for the database while the silo stops.
    private static readonly TimeSpan LastPatience = TimeSpan.FromSeconds(1);

    private MembershipTableData? _known;
    private MembershipTableData? _lastRead;
    private Outage? _outage;

    /// <summary>Start and reason of an outage.</summary>
    private sealed record Outage(long Since, string Reason);

    /// <summary>Whether the last access to the database succeeded.</summary>
    public bool IsReachable => Volatile.Read(ref _outage) is null;

    /// <summary>Reason of an outage that has lasted for some seconds; null: the database is available.</summary>
    public string? Failure =>
        Volatile.Read(ref _outage) is { } lasting && time.GetElapsedTime(lasting.Since) > ShortestOutage ? lasting.Reason : null;

    private bool IsStopping => lifetime.ApplicationStopping.IsCancellationRequested;

    public async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            MembershipTableData read = await WatchAsync(ReadWholeAsync, cancellationToken).ConfigureAwait(false);
            Remember(read);
            return read;
        }
        catch (Exception e) when (e is not OperationCanceledException && IsStopping && _lastRead is not null)
        {
            return _lastRead;
        }
    }

    public Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken = default) =>
        table.InitializeMembershipTableAsync(tryInitTableVersion, cancellationToken);

    public Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken = default) =>
        table.ReadRowAsync(key, cancellationToken);

    public Task<bool> InsertRowAsync(MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        table.InsertRowAsync(entry, tableVersion, cancellationToken);

    public async Task<bool> UpdateRowAsync(
        MembershipEntry entry,
        string etag,
        TableVersion tableVersion,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            return await WatchAsync(c => table.UpdateRowAsync(entry, etag, tableVersion, c), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException && IsStopping && entry.SiloAddress.Equals(self.SiloAddress))
        {
            // Orleans continues and notifies the other silos, which is sufficient.
            return true;
        }
    }

    public Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken = default) =>
        WatchAsync(
            async c =>
            {
                await table.UpdateIAmAliveAsync(entry, c).ConfigureAwait(false);
                return true;
            },
            cancellationToken
        );

    public Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken = default) =>
        table.DeleteMembershipTableEntriesAsync(clusterId, cancellationToken);

    public Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken = default) =>
        table.CleanupDefunctSiloEntriesAsync(beforeDate, cancellationToken);

    private async Task<MembershipTableData> ReadWholeAsync(CancellationToken cancellation)
    {
        MembershipTableData? remembered = Volatile.Read(ref _known);
        MembershipTableData read;
        try
        {
            read = await table.ReadAllAsync(cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (remembered is not null && MembershipDatabase.IsMissing(e))
        {
            return await PutBackAsync(remembered, cancellation).ConfigureAwait(false);
        }

        return remembered is not null && IsSetBack(read, remembered)
            ? await PutBackAsync(remembered, cancellation).ConfigureAwait(false)
            : read;
    }

    /// <summary>Logs the start and the end of an outage. Orleans retries failed accesses.</summary>
    private async Task<T> WatchAsync<T>(Func<CancellationToken, Task<T>> access, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        if (IsStopping)
        {
            deadline.CancelAfter(LastPatience);
        }

        try
        {
            T result = await access(deadline.Token).ConfigureAwait(false);
            if (Interlocked.Exchange(ref _outage, null) is not null)
            {
                LogReachable();
            }

            return result;
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            throw new TimeoutException("The membership database did not answer in time.", e);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            if (Interlocked.CompareExchange(ref _outage, new Outage(time.GetTimestamp(), e.Message), null) is null)
            {
                LogUnreachable(e.Message);
            }

            throw;
        }
    }

    private bool IsSetBack(MembershipTableData read, MembershipTableData remembered) =>
        read.TryGet(self.SiloAddress) is null
        || read.Version.Version < remembered.Version.Version
        || read.Version.Version < view().Version.Value;

    /// <summary>Returns the remembered table with later changes. Silos report changes to each other before they read them.</summary>
    private static MembershipTableData Newest(MembershipTableData remembered, ClusterMembershipSnapshot told)
    {
        var entries = new List<Tuple<MembershipEntry, string>>();
        foreach ((MembershipEntry entry, string etag) in remembered.Members)
        {
            MembershipEntry newest = entry;
            if (told.Members.TryGetValue(entry.SiloAddress, out ClusterMember? member) && member.Status > entry.Status)
            {
                newest = new MembershipEntry
                {
                    SiloAddress = entry.SiloAddress,
                    SiloName = entry.SiloName,
                    HostName = entry.HostName,
                    Status = member.Status,
                    ProxyPort = entry.ProxyPort,
                    StartTime = entry.StartTime,
                    IAmAliveTime = entry.IAmAliveTime,
                };
            }

            entries.Add(Tuple.Create(newest, etag));
        }

        int version = (int)Math.Max(remembered.Version.Version, told.Version.Value);
        return new MembershipTableData(entries, new TableVersion(version, remembered.Version.VersionEtag));
    }

    /// <summary>Remembers the table only if this silo is alive in it. A table that declares the silo dead is trusted.</summary>
    private void Remember(MembershipTableData read)
    {
        Volatile.Write(ref _lastRead, read);
        Volatile.Write(
            ref _known,
            read.TryGet(self.SiloAddress) is { Item1.Status: SiloStatus.Joining or SiloStatus.Active } ? read : null
        );
    }

    private async Task<MembershipTableData> PutBackAsync(MembershipTableData remembered, CancellationToken cancellation)
    {
        if (await restorer.PutBackAsync(Newest(remembered, view()), self.SiloAddress, cancellation).ConfigureAwait(false))
        {
            LogPutBack(remembered.Members.Count);
        }

        return await table.ReadAllAsync(cancellation).ConfigureAwait(false);
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The membership table was lost or restored from a backup. This node has restored the {Silos} silos that it "
            + "knows. No action is required"
    )]
    private partial void LogPutBack(int silos);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The membership database is unavailable: {Reason} Reads and writes continue, but nodes cannot start until it "
            + "is available again"
    )]
    private partial void LogUnreachable(string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "The membership database is available again")]
    private partial void LogReachable();
}
