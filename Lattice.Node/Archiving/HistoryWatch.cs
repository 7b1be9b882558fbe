using System.Collections.Concurrent;
using System.Text;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Core.Catalog;
using Lattice.Core.Histories;
using Lattice.Core.Hosting;
using Lattice.Node.Hosting;
using Lattice.Node.Routing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Archiving;

/// <summary>Looks in the archive for a history that ends the node's own. Abandoned nodes may reach nothing else of the cluster.</summary>
/// <remarks>
/// A test of a restore may have the target of production by mistake, and must not stop production. So a restored history that appears
/// while this cluster serves and reads the target counts as a copy. The system group remembers that.
/// </remarks>
internal sealed partial class HistoryWatch(
    NodeInfo node,
    ReplicaHost host,
    ArchivedCluster cluster,
    SystemRecordStore records,
    ILogger<HistoryWatch> logger
) : BackgroundService
{
    private static readonly TimeSpan RecordTimeout = TimeSpan.FromSeconds(5);

    // Longer than a failover, or a short outage of the target.
    private static readonly TimeSpan LongestAbsence = TimeSpan.FromMinutes(2);

    // The restored histories that have appeared beside this cluster, and whether each has its record.
    private readonly ConcurrentDictionary<ulong, bool> _copies = new();
    private volatile Look? _lastWhileServing;
    private (int Number, long ListedAt)? _nextTimeline;

    private ArchivePolicy Policy => node.Archive!;

    private bool HasServedMeanwhile =>
        _lastWhileServing is { } last && last.History == host.HistoryId && cluster.Time.GetElapsedTime(last.At) < LongestAbsence;

    /// <summary>Lets the node meet the later histories among the timelines. Returns true if all of them are copies.</summary>
    public async Task<bool> MayContinueAsync(IEnumerable<Timeline> timelines)
    {
        ulong own = host.HistoryId;
        IEnumerable<History> later = timelines
            .Reverse()
            .Where(timeline => timeline.Header.ClusterId == host.Catalog.ClusterId)
            .Select(timeline => timeline.Header.History)
            .OfType<History>()
            .Where(history => history.Ends(own));
        foreach (History history in later)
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

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (node.Archive is not null && !stoppingToken.IsCancellationRequested)
        {
            try
            {
                using IArchiveTarget target = Policy.OpenTarget();
                var root = new ArchiveRoot(new ObjectStore(target, cluster.Time, stoppingToken), Policy.LoadKeys);
                while (true)
                {
                    await LookAsync(root);
                    await Task.Delay(Policy.Interval, cluster.Time, stoppingToken);
                }
            }
            catch (Exception e)
            {
                // Whatever the target's SDK throws, the node goes on. The archiver and the probe report a failing target.
                LogUnread(e);
                await Task.Delay(Policy.Interval, cluster.Time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Returns the first history on the way to a later one that a restore has begun; null if there is none.</summary>
    private static ulong? FindRestore(History later, ulong own) =>
        later.Since(own) is { } branches ? Array.Find(branches, branch => branch.IsRestore)?.Id : later.Id;

    private async Task LookAsync(ArchiveRoot root)
    {
        // A restored node is meant to have an earlier history. It serves nothing until it has begun or joined another one.
        if (host.History.Report() is not { HasVote: true, Own: not null, Successor: null } own)
        {
            _nextTimeline = null;
            return;
        }

        if (
            _nextTimeline is var (next, listedAt)
            && cluster.Time.GetElapsedTime(listedAt) < Policy.CleanupInterval
            && !await root.HasAsync(next)
        )
        {
            NoteLook(own.Id);
            return;
        }

        int number = await root.NextNumberAsync();
        bool isSettled = await MayContinueAsync(await root.ListAsync(damaged: static _ => { }));
        _nextTimeline = isSettled ? (number, cluster.Time.GetTimestamp()) : null;
    }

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

    [LoggerMessage(Level = LogLevel.Debug, Message = "The histories in the archive could not be read")]
    private partial void LogUnread(Exception cause);

    private sealed record Look(ulong History, long At);
}
