using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Lattice.Client.Core.Applications;

/// <summary>The applications as a node has last read them.</summary>
/// <param name="Problems">Names each application that could not be read.</param>
/// <param name="Mirrors">Their ages are those at the reading.</param>
/// <param name="IsComplete">Whether the search has passed all keys at least once.</param>
/// <param name="At">Timestamp of the reading.</param>
internal sealed record ApplicationsView(
    ApplicationReport[] Applications,
    ApplicationProblem[] Problems,
    MirrorHeartbeat[] Mirrors,
    bool IsComplete,
    long At
);

internal sealed record ApplicationProblem(string Service, string Reason);

/// <summary>
/// Keeps the reports of all applications for the status page and the metrics. It reads only when someone asks, and pauses long enough
/// that it takes a small share of the node's time. Thread-safe.
/// </summary>
internal sealed partial class ApplicationWatch(ILatticeClient client, TimeProvider time, ILogger<ApplicationWatch> logger) : IDisposable
{
    private const int MaxApplications = 100;

    private static readonly TimeSpan OutdatedAfter = TimeSpan.FromMinutes(5);

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<string, ApplicationCensus?> _services = new(StringComparer.Ordinal);
    private readonly PacedWork _search = new(time, TimeSpan.FromSeconds(10), pausePerDuration: 50);
    private readonly PacedWork _census = new(time, TimeSpan.FromSeconds(10), pausePerDuration: 100);
    private readonly PacedWork _reading = new(time, TimeSpan.FromSeconds(2), pausePerDuration: 10);
    private volatile ApplicationsView? _latest;
    private volatile bool _hasSearched;

    /// <summary>Null before the first reading, and if that is outdated.</summary>
    public ApplicationsView? Latest => _latest is { } latest && AgeOf(latest) < OutdatedAfter ? latest : null;

    public TimeSpan AgeOf(ApplicationsView view) => time.GetElapsedTime(view.At);

    /// <summary>Starts what is due. Completes when the reading has ended, and never fails.</summary>
    public Task RefreshAsync()
    {
        Task search = _search.RunIfDueAsync(() => TryAsync(SearchAsync));
        return _reading.RunIfDueAsync(async () =>
        {
            // A short search need not delay its results until the next reading.
            await search.WaitAsync(TimeSpan.FromSeconds(1), time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Task census = _services.IsEmpty ? Task.CompletedTask : _census.RunIfDueAsync(() => TryAsync(CountAsync));
            await census.WaitAsync(TimeSpan.FromSeconds(1), time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return await TryAsync(ReadAllAsync);
        });
    }

    public void Dispose() => _stop.Cancel();

    private async Task SearchAsync()
    {
        await foreach (string service in ApplicationSearch.FindAllAsync(client, _stop.Token).Take(MaxApplications))
        {
            _services.TryAdd(service, null);
        }

        _hasSearched = true;
    }

    private async Task CountAsync()
    {
        foreach ((string service, ApplicationCensus? former) in _services)
        {
            try
            {
                _services.TryUpdate(service, await ApplicationCensus.TakeAsync(client, service, _stop.Token), former);
            }
            catch (Exception e) when (IsOfRecords(e))
            {
                // The reading names the application.
                _services.TryUpdate(service, null, former);
            }
        }
    }

    private async Task ReadAllAsync()
    {
        bool isComplete = _hasSearched && _services.Count < MaxApplications;
        (List<ApplicationReport> reports, List<ApplicationProblem> problems) = ([], []);
        foreach ((string service, ApplicationCensus? census) in _services.OrderBy(known => known.Key, StringComparer.Ordinal))
        {
            try
            {
                if (await new LayoutRecords(client, service).ReadAsync(_stop.Token) is { Version: > 0 } layout)
                {
                    reports.Add(await new ApplicationReader(client, service, _stop.Token).ReadAsync(layout, census));
                }
                else
                {
                    _services.TryRemove(service, out _);
                }
            }
            catch (Exception e) when (IsOfRecords(e))
            {
                problems.Add(new ApplicationProblem(service, e.Message));
            }
        }

        MirrorHeartbeat[] mirrors = await MirrorHeartbeat.ReadAllAsync(client, time.GetUtcNow(), _stop.Token);
        _latest = new ApplicationsView([.. reports], [.. problems], mirrors, isComplete, time.GetTimestamp());
    }

    /// <summary>Any client can write these records, so one application must not hide the others.</summary>
    private static bool IsOfRecords(Exception failure) => failure is not (LatticeException or OperationCanceledException);

    private async Task<bool> TryAsync(Func<Task> work)
    {
        try
        {
            await work();
            return true;
        }
        catch (Exception e)
        {
            // The cluster's own problem is in the log already, and the figures disappear when they are outdated.
            LogNotRead(e.Message);
            return false;
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "The Orleans applications cannot be read at present. {Reason}")]
    private partial void LogNotRead(string reason);
}
