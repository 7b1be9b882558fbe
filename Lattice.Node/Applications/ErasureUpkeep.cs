using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Erasures;
using Lattice.Core.Catalog;
using Lattice.Core.Histories;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Threading;
using Lattice.Grains.Requests;
using Lattice.Node.Admission;
using Lattice.Node.Hosting;
using Lattice.Node.Withdrawals;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Applications;

/// <summary>
/// Carries out each erasure in the list of withdrawals that this history has not completed: after a recovery, after a crash of the
/// command, and once more for late writes. Then it has the node's disk purged (<c>docs/internals/erasure.md</c>).
/// </summary>
internal sealed partial class ErasureUpkeep(
    NodeInfo node,
    ReplicaHost host,
    NodeWithdrawals withdrawals,
    Lazy<LatticeClient> client,
    BackgroundTimeProvider background,
    ILogger<ErasureUpkeep> logger
) : PeriodicService(Interval, background, logger), IErasureGate
{
    private const string Removing =
        "The node first checks that no recovery has brought erased grains back, which needs a majority. Nothing was done.";

    // A search reads all keys of an application's grains.
    private const int PausePerDuration = 10;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan LongestGate = TimeSpan.FromMinutes(1);

    private readonly TimeProvider _time = background;
    private volatile Checked? _checked;
    private Withdrawal[] _completed = [];
    private (Withdrawal[] Erasures, long Since)? _waiting;
    private long? _failingSince;
    private TimeSpan _pause = ShortestPause;
    private string? _purge;

    public bool IsOpen => !withdrawals.IsDoubted && (withdrawals.Current.Erasures.Length == 0 || IsChecked);

    private bool IsChecked => _checked is { } data && data.History == host.HistoryId && data.OpenedAt == host.OpenedAt;

    private bool MayHaveRestoredErased =>
        !History.IsFirst(host.HistoryId) && host.Placement.Purged?.StartsWith($"{host.HistoryId} ", StringComparison.Ordinal) != true;

    public async Task<string?> WaitAsync(TimeSpan timeout)
    {
        if (withdrawals.IsDoubted)
        {
            return NodeWithdrawals.Doubt;
        }

        for (long began = _time.GetTimestamp(); !IsOpen && _time.GetElapsedTime(began) < timeout; )
        {
            await Task.Delay(Interval / 20, _time).ConfigureAwait(false);
        }

        return IsOpen ? null : Removing;
    }

    /// <inheritdoc/>
    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        if (withdrawals.IsDoubted)
        {
            _checked = null;
            return;
        }

        (Withdrawal[] all, var data) = (withdrawals.Current.Erasures, new Checked(host.HistoryId, host.OpenedAt));
        try
        {
            if (!IsChecked)
            {
                await ForEachApplicationAsync(all, RemoveRestoredAsync, stopping);
                (_checked, _completed, _failingSince) = (data, [], null);
            }
            else if (all.Length > 0 && all != _completed && TakeIfDue(all) is { } due)
            {
                await CompleteAsync(due, stopping);
            }
        }
        catch (LatticeException e)
        {
            NoteFailure(e, data);
        }

        if (_purge is not null && host.Placement.Purged == _purge)
        {
            _purge = null;
            LogPurged();
        }
    }

    private static async Task ForEachApplicationAsync(
        Withdrawal[] all,
        Func<string, Erasure[], CancellationToken, Task> work,
        CancellationToken stopping
    )
    {
        foreach (IGrouping<string, Withdrawal> application in all.GroupBy(entry => entry.Service!, StringComparer.Ordinal))
        {
            await work(application.Key, [.. application.Select(entry => new Erasure(entry.Hash, entry.Revision))], stopping);
        }
    }

    private static Erasure[] Unmarked(Erasure[] erasures, ILookup<string, ulong> marks) =>
        Array.FindAll(erasures, erasure => !marks[erasure.Hash].Any(atMs => atMs >= erasure.AtMs));

    /// <summary>The other nodes wait longer, so that they usually find the work of the leader done.</summary>
    private Withdrawal[]? TakeIfDue(Withdrawal[] all)
    {
        (Withdrawal[] erasures, long since) = _waiting ??= (all, _time.GetTimestamp());
        bool leads = host.LeaderOf(SystemCatalog.Group) == node.Node;
        if (_time.GetElapsedTime(since) < (leads ? _pause : 1.5 * _pause))
        {
            return null;
        }

        _waiting = null;
        return erasures;
    }

    /// <summary>The node's own replicas usually have all marks, so that a restart needs no majority.</summary>
    private async Task RemoveRestoredAsync(string service, Erasure[] erasures, CancellationToken stopping)
    {
        var marks = new ErasureMarks(client.Value, service);
        foreach (ReadConsistency consistency in (ReadConsistency[])[ReadConsistency.Local, ReadConsistency.Linearizable])
        {
            Erasure[] deleted = erasures is [] ? [] : await marks.ReadAllAsync(consistency, stopping);
            erasures = Unmarked(erasures, deleted.ToLookup(mark => mark.Hash, mark => mark.AtMs, StringComparer.Ordinal));
        }

        await RemoveAsync(service, erasures, stopping);
    }

    private async Task CompleteAsync(Withdrawal[] all, CancellationToken stopping)
    {
        long began = _time.GetTimestamp();
        await ForEachApplicationAsync(all, RemoveLateAsync, stopping);
        _pause = new TimeSpan(Math.Clamp(PausePerDuration * _time.GetElapsedTime(began).Ticks, ShortestPause.Ticks, LongestPause.Ticks));

        // After a linearizable query, a replica has applied all deletions.
        IEnumerable<uint> groups = host.Catalog.Groups.Select(group => group.Id);
        Outcome[] reads = await Task.WhenAll(groups.Select(group => host.QueryAsync(group, QueryBatch.EncodeGets([]), linearizable: true)));
        if (Array.TrueForAll(reads, read => read.Kind is OutcomeKind.Done or OutcomeKind.NoSuchGroup))
        {
            (_completed, _purge) = (all, $"{host.HistoryId} {all.Length} {all.Max(entry => entry.Revision)}");
            host.Placement.RequestPurge(_purge);
        }
    }

    private async Task RemoveLateAsync(string service, Erasure[] erasures, CancellationToken stopping)
    {
        Dictionary<string, ulong> done = await new ErasureMarks(client.Value, service).ReadDoneAsync(
            ReadConsistency.Linearizable,
            stopping
        );
        await RemoveAsync(service, Array.FindAll(erasures, erasure => done.GetValueOrDefault(erasure.Hash) < erasure.AtMs), stopping);
    }

    private async Task RemoveAsync(string service, Erasure[] erasures, CancellationToken stopping)
    {
        if (erasures is [])
        {
            return;
        }

        var erased = new ErasedData(erasures.Select(erasure => erasure.Hash));
        var sweep = new ErasureSweep(client.Value, service, erased, ofGrains: null);
        long records = (await sweep.RemoveAsync(stopping)).Values.Sum();

        // A recovery ends the silos, but restores their announcements.
        if (!IsChecked || await new LayoutRecords(client.Value, service).ReadSilosAsync(stopping) is [])
        {
            await sweep.RemoveActivationsAsync(stopping);
        }

        var marks = new ErasureMarks(client.Value, service);
        await Task.WhenAll(erasures.Select(erasure => marks.NoteDoneAsync(erasure, _time.GetUtcNow(), stopping)));
        if (records > 0)
        {
            LogRemoved(records, service);
        }
    }

    /// <summary>After a plain restart, a group without a leader or a full disk must not keep clients from all other records.</summary>
    private void NoteFailure(LatticeException failure, Checked data)
    {
        if (IsChecked)
        {
            LogFailed(failure.Message);
            return;
        }

        _failingSince = host.LeaderOf(SystemCatalog.Group) == 0 ? null : _failingSince ?? _time.GetTimestamp();
        if (_failingSince is { } since && _time.GetElapsedTime(since) > LongestGate)
        {
            LogFailed(failure.Message);
            (_checked, _completed, _failingSince) = (MayHaveRestoredErased ? null : data, [], null);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Deleted {Records} records of erased grains of the application '{Service}'")]
    private partial void LogRemoved(long records, string service);

    [LoggerMessage(Level = LogLevel.Information, Message = "The files of this node no longer have the bytes of erased grains")]
    private partial void LogPurged();

    [LoggerMessage(Level = LogLevel.Warning, Message = "The records of erased grains could not be deleted. The node tries again. {Reason}")]
    private partial void LogFailed(string reason);

    /// <summary>The data in which the node has found no erased record.</summary>
    private sealed record Checked(ulong History, DateTimeOffset OpenedAt);
}
