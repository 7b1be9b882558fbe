using System.Collections.Concurrent;
using System.Text;
using Lattice.Archive.Timelines;
using Lattice.Core.Catalog;
using Lattice.Core.Histories;
using Lattice.Core.Hosting;
using Lattice.Node.Hosting;
using Lattice.Node.Routing;
using Lattice.Node.Status;

namespace Lattice.Node.Archiving;

/// <summary>Looks in the archive for a history that ends the node's own. Abandoned nodes may reach nothing else of the cluster.</summary>
/// <remarks>
/// A test of a restore may have the target of production by mistake, and must not stop production. So a restored history that appears
/// while this cluster serves and reads the target counts as a copy. The system group remembers that.
/// </remarks>
internal sealed class ArchivedHistories(
    NodeInfo node,
    ReplicaHost host,
    ArchivedCluster cluster,
    SystemRecordStore records,
    ArchiveState state
)
{
    private static readonly TimeSpan RecordTimeout = TimeSpan.FromSeconds(5);

    // Longer than a failover, or a short outage of the target.
    private static readonly TimeSpan LongestAbsence = TimeSpan.FromMinutes(2);

    // The restored histories that have appeared beside this cluster, and whether each has its record.
    private readonly ConcurrentDictionary<ulong, bool> _copies = new();
    private volatile Look? _lastWhileServing;

    private bool HasServedMeanwhile =>
        _lastWhileServing is { } last && last.History == host.HistoryId && cluster.Time.GetElapsedTime(last.At) < LongestAbsence;

    /// <summary>Lets the node meet the later histories among the timelines. Returns true if all of them are copies.</summary>
    public async Task<bool> MayContinueAsync(IEnumerable<Timeline> timelines)
    {
        ulong own = host.HistoryId;
        History[] histories =
        [
            .. timelines
                .Reverse()
                .Where(timeline => timeline.Header.ClusterId == host.Catalog.ClusterId)
                .Select(timeline => timeline.Header.History)
                .OfType<History>(),
        ];
        if (host.History.Own is { } present && Array.Find(histories, history => history.HasTakenOverFrom(present)) is { } promoted)
        {
            host.History.Meet(promoted with { Replaced = [.. promoted.Replaced.Union([own])] });
            return false;
        }

        foreach (History history in histories.Where(history => history.Ends(own)))
        {
            bool? isCopy = FindRestore(history, own) is { } restore ? await IsCopyAsync(restore) : false;
            if (isCopy == false)
            {
                host.History.Meet(history);
            }

            if (isCopy != true)
            {
                return false;
            }
        }

        NoteLook(own);
        return true;
    }

    /// <summary>Returns the listing on which the next look can rely; null if that has to list the timelines again.</summary>
    public async Task<Listing?> LookAsync(ArchiveRoot root, ArchivePolicy policy, Listing? last)
    {
        // A restored node is meant to have an earlier history. It serves nothing until it has begun or joined another one.
        if (host.History.Report() is not { HasVote: true, Own: not null, Successor: null } own)
        {
            return null;
        }

        if (last is not null && cluster.Time.GetElapsedTime(last.At) < policy.CleanupInterval && !await root.HasAsync(last.NextNumber))
        {
            NoteLook(own.Id);
            return last;
        }

        int number = await root.NextNumberAsync();
        List<Timeline> timelines = await root.ListAsync(damaged: static _ => { });
        if (policy == node.Standby?.Source)
        {
            state.HasForeignSource = timelines.Exists(timeline => timeline.Header.ClusterId != host.Catalog.ClusterId);
        }

        bool isSettled = await MayContinueAsync(timelines);
        return isSettled ? new Listing(number, cluster.Time.GetTimestamp()) : null;
    }

    /// <summary>Returns the first history on the way to a later one that a restore has begun; null if there is none.</summary>
    private static ulong? FindRestore(History later, ulong own) =>
        later.Since(own) is { } branches ? Array.Find(branches, branch => branch.IsRestore)?.Id : later.Id;

    private void NoteLook(ulong history)
    {
        if (host.LeaderOf(SystemCatalog.Group) != 0)
        {
            _lastWhileServing = new Look(history, cluster.Time.GetTimestamp());
        }
    }

    /// <summary>Returns null if that is not known yet.</summary>
    private async Task<bool?> IsCopyAsync(ulong restore)
    {
        if (_copies.GetValueOrDefault(restore))
        {
            return true;
        }

        if (HasServedMeanwhile)
        {
            _copies.TryAdd(restore, false);
        }

        byte[] key = Encoding.UTF8.GetBytes($"cluster/copies/{History.Format(restore)}");
        using var deadline = new CancellationTokenSource(RecordTimeout, cluster.Time);
        switch (await records.ReadAsync(key, deadline.Token))
        {
            case { Revision: > 0 }:
                _copies[restore] = true;
                return true;
            case { } absent when _copies.ContainsKey(restore):
                await records.WriteAsync(key, [], absent, deadline.Token);
                return null;

            // A follower that has just started cannot know whether the others have served.
            case not null when cluster.IsArchiver:
                return false;
            default:
                return null;
        }
    }

    public sealed record Listing(int NextNumber, long At);

    private sealed record Look(ulong History, long At);
}
