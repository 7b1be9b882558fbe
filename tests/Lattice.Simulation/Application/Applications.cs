using Lattice.Client;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Library;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Application;

/// <summary>
/// Applications that use transactions over slots, counters and leases, and two that watch. One watcher follows all keys of all clients. The
/// other pauses, and resumes from stored tokens.
/// </summary>
internal sealed class Applications(SimulatedCluster cluster, SeededRandom random)
{
    public const string Prefix = "app/";
    public const string Leased = Prefix + "leased/";
    public const string Credit = Prefix + "credit";
    public const string Debit = Prefix + "debit";
    public const string Receipt = Prefix + "receipt";
    public const string Index = Prefix + "{index}/";
    public const string Total = Prefix + "total";

    private const int Lanes = 3;
    private const int MaxAttempts = 400;

    private readonly List<Attempt> _attempts = [];
    private readonly ChangeLog _steady = new("steady watcher");
    private readonly ChangeLog _resuming = new("resuming watcher");
    private readonly LatticeClient _client = SimulatedGatewayPool.CreateClient(cluster, random.Fork());
    private bool _isStopped;
    private bool _isChecked;
    private int _working = Lanes;

    public static IReadOnlyList<string> Registers { get; } = [.. "abcdef".Select(name => Prefix + "r" + name)];

    /// <summary>For each lease, the keys that it had while it was alive.</summary>
    public List<string[]> Leases { get; } = [];

    public PageCheck Pages { get; } = new();

    public void Start() =>
        Run(async () =>
        {
            // The client commits only with decisions.
            while (cluster.Machines.Any(machine => machine.FormerVersion is { } former && !new EntryRules(former.Newest).HasDecisions))
            {
                await DelayAsync(200);
            }

            WatchToken all = await RetryAsync(() => _client.GetWatchTokenAsync(KeyRange.All));
            WatchToken own = random.Chance(0.5) ? all : await RetryAsync(() => _client.GetWatchTokenAsync(KeyRange.Prefix(Prefix)));
            Run(() => WatchAsync(_steady, KeyRange.All, all, pauses: 0));
            Run(() => WatchAsync(_resuming, KeyRange.Prefix(Prefix), own, pauses: 0.05));
            for (int i = 0; i < Lanes; i++)
            {
                Run(() => WorkAsync(new ApplicationLane(this, cluster, random.Fork())));
            }
        });

    public void Stop() => _isStopped = true;

    public Attempt Begin(Func<ReadOnlyMemory<byte>, Command> create)
    {
        string label = $"t{_attempts.Count}";
        _attempts.Add(new Attempt(label, create(LibraryTypes.Bytes(label)), cluster.Clock.Now));
        return _attempts[^1];
    }

    /// <summary>Waits until the cluster has finished all transactions and leases, and compares the watches with the history.</summary>
    public void Check(ConvergenceCheck check)
    {
        check.Await(() => _working == 0, () => "The applications make no progress.");
        string? missing = "The final scan gets no reply.";
        Run(async () =>
        {
            while ((missing = await RetryAsync(FindUnfinishedAsync)) is not null)
            {
                await DelayAsync(500);
            }
        });
        check.Await(() => missing is null, () => missing!);
        _isChecked = true;
        if (!_steady.IsComplete)
        {
            return;
        }

        new SerializabilityCheck(_attempts, _steady).Check([.. Registers, Receipt, Total]);
        Pages.Check();
        cluster.Coverage.Count("transactions: histories checked");
        if (ApplicationLane.NumberOf(_steady.Of(Credit).LastOrDefault()?.Record) != _steady.Of(Receipt).Count)
        {
            throw new SimulationFailure($"The counter does not have the number of transfers, {_steady.Of(Receipt).Count}.");
        }

        if (Leases.Find(keys => keys.DistinctBy(key => _steady.Of(key)[^1].Revision).Skip(1).Any()) is { } torn)
        {
            throw new SimulationFailure($"The keys {string.Join(", ", torn)} of one lease were not deleted as one change.");
        }
    }

    /// <summary>Describes something that the cluster or a watcher still has to do; null if there is nothing.</summary>
    private async Task<string?> FindUnfinishedAsync()
    {
        if (
            cluster
                .Machines.SelectMany(m => m.Process?.Core.Replicas ?? [])
                .Any(r => r.Loop.State.SystemRecords is { HasTransactions: true } or { HasEndedLeases: true })
        )
        {
            return "A transaction or an ended lease is not cleaned up.";
        }

        Dictionary<string, LatticeRecord> records = await _client
            .ScanAsync()
            .ToDictionaryAsync(r => System.Text.Encoding.UTF8.GetString(r.Key.Span), r => r.Record);
        IEnumerable<string> own = records
            .Keys.Concat(_steady.Keys)
            .Concat(_attempts.Where(a => a.Result?.Status == CommandStatus.Done).SelectMany(a => a.Written))
            .Where(key => key.StartsWith(Prefix, StringComparison.Ordinal));
        foreach (string key in _steady.Keys.Union(_steady.IsComplete ? own : []))
        {
            if (_steady.Of(key) is not [.., var last] || !ChangeLog.AreSame(last.Record, records.GetValueOrDefault(key)))
            {
                return $"The watch misses the last change of {key}.";
            }

            bool isCompared = _steady.IsComplete && _resuming.IsComplete && key.StartsWith(Prefix, StringComparison.Ordinal);
            if (isCompared && !_steady.Of(key).Select(ChangeLog.Describe).SequenceEqual(_resuming.Of(key).Select(ChangeLog.Describe)))
            {
                return $"The watchers have different changes of {key}.";
            }
        }

        return records.Keys.FirstOrDefault(key => key.StartsWith(Leased, StringComparison.Ordinal)) is { } left
            ? $"{left} outlives its lease."
            : null;
    }

    private async Task WorkAsync(ApplicationLane lane)
    {
        while (!_isStopped && _attempts.Count < MaxAttempts)
        {
            try
            {
                await lane.StepAsync();
            }
            catch (LatticeException e) when (IsExpected(e))
            {
                cluster.Coverage.Count($"transactions: {e.GetType().Name}");
            }

            // The lanes tend to wake together, so that their transactions overlap.
            await DelayAsync(random.Chance(0.6) ? 1 : 300 - (cluster.Clock.Now / VirtualClock.Millisecond % 300));
        }

        _working--;
    }

    private async Task WatchAsync(ChangeLog log, KeyRange range, WatchToken token, double pauses)
    {
        while (!_isChecked)
        {
            try
            {
                Attempt[] returned = [.. _attempts.Where(attempt => attempt.Result?.Status == CommandStatus.Done).TakeLast(2 * Lanes)];
                await foreach (
                    Change change in _client.WatchAsync(
                        range,
                        WatchToken.Parse(token.ToString()),
                        WatchOptions.IncludePrevious | WatchOptions.ReportProgress
                    )
                )
                {
                    if (change.Token!.Cursors.Count > token.Cursors.Count)
                    {
                        cluster.Coverage.Count("watches: moves followed");
                    }

                    token = change.Token;
                    if (change.Kind != ChangeKind.Progress)
                    {
                        log.Add(change);
                        cluster.Coverage.Count($"watches: {change.Kind}");
                    }
                    else if (log.IsComplete && returned.Length > 0)
                    {
                        Array.ForEach(returned, log.RequirePutsOf);
                        cluster.Coverage.Count("watches: catch-ups checked");
                        returned = [];
                    }

                    if (_isChecked || (!_isStopped && random.Chance(pauses)))
                    {
                        break;
                    }
                }

                await DelayAsync(random.Pick([1, 100, 3_000]));
            }
            catch (LatticeWatchExpiredException) when (cluster.Profile.Replica.KeepChangesBytes < 1 << 20 || cluster.Monitor.HasRecovered)
            {
                cluster.Coverage.Count("watches: expired");
                log.Reset();
                token = await RetryAsync(() => _client.GetWatchTokenAsync(range));
            }
        }
    }

    private static bool IsExpected(LatticeException e) =>
        e
            is LatticeTimeoutException
                or LatticeUnavailableException
                or LatticeOverloadedException
                or LatticeDiskFullException
                or LatticeLeaseExpiredException;

    private async Task<T> RetryAsync<T>(Func<Task<T>> call)
    {
        while (true)
        {
            try
            {
                return await call();
            }
            catch (LatticeException e) when (IsExpected(e))
            {
                await DelayAsync(200);
            }
        }
    }

    private Task DelayAsync(long milliseconds) => Task.Delay(TimeSpan.FromMilliseconds(milliseconds), cluster.Clock);

    private void Run(Func<Task> work) => cluster.Clock.After(0, () => _ = RunAsync(work));

    private async Task RunAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception e)
        {
            // Only an event can end the run.
            cluster.Clock.After(0, () => throw e as SimulationFailure ?? new SimulationFailure($"An application failed: {e.Message}", e));
        }
    }
}
