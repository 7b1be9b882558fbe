using Lattice.Client.Core.Applications;
using Lattice.Orleans.Layouts;
using Lattice.Orleans.States;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Indexes;

/// <summary>Completes an index while grains write. One silo builds it, and another one continues after that silo's end.</summary>
internal sealed partial class IndexBuild(IndexMonitor monitor, TimeProvider time, ILogger logger)
    : Upkeep($"the index {monitor.Index}", time, logger)
{
    private const int MaxContested = 10_000;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseIfComplete = TimeSpan.FromSeconds(10);

    private readonly ILogger _logger = logger;
    private readonly StateIndex _index = monitor.Index;
    private readonly IndexRepair _repair = new(monitor.Index);
    private string? _loggedObstacle;
    private long? _inspectedAt;

    /// <summary>Startup tasks run at this stage too, and their writes may wait for a unique index.</summary>
    protected override int StartStage => ServiceLifecycleStage.Active;

    protected override async Task<TimeSpan> StepAsync(CancellationToken cancellation)
    {
        if (monitor.WasComplete && _inspectedAt is { } at && Time.GetElapsedTime(at) < PauseIfComplete)
        {
            return Pause;
        }

        _inspectedAt = Time.GetTimestamp();
        IndexView view = await monitor.InspectAsync(cancellation).ConfigureAwait(false);
        Report(view.Progress.Obstacle);
        if (view is { Builds: true, Progress.IsComplete: false })
        {
            await BuildAsync(new Run(view, monitor), cancellation).ConfigureAwait(false);
        }
        else if (view is { Builds: true, Progress.Function: null })
        {
            await AdoptAsync(new Run(view, monitor), cancellation).ConfigureAwait(false);
        }

        return Pause;
    }

    /// <summary>Version 0.4.0 did not note its function. Lookups continue during this check, so an update stops none.</summary>
    private async Task AdoptAsync(Run run, CancellationToken stop)
    {
        IndexCheck check = await monitor.CheckAsync(stop).ConfigureAwait(false);
        if (check.Missing + check.Duplicates > 0)
        {
            LogWasWrong(_index, check.Missing, check.Duplicates);
        }

        await run.StoreAsync(run.Progress with { Function = _index.Definition.Function }, stop).ConfigureAwait(false);
    }

    /// <summary>Ends early at an obstacle, or if the progress or the membership is changed. The next call continues.</summary>
    private async Task BuildAsync(Run run, CancellationToken stop)
    {
        if (!run.Progress.IsSwept)
        {
            await _repair.RemoveStaleAsync(stop).ConfigureAwait(false);
        }

        await foreach (ReadState[] page in PagesAfter(run.Progress.After, stop).ConfigureAwait(false))
        {
            if (await AddAsync(page, stop).ConfigureAwait(false) is [var first, ..])
            {
                await StopAtAsync(first, run, stop).ConfigureAwait(false);
                return;
            }

            IndexProgress next = run.Progress with { IsSwept = true, Obstacle = null, States = run.Progress.States + page.Length };
            if (!await run.StoreAsync(next with { After = StateRecords.PositionOf(page[^1].Id) }, stop).ConfigureAwait(false))
            {
                return;
            }
        }

        if (await FindHashedAsync(stop).FirstOrDefaultAsync(stop).ConfigureAwait(false) is { } hashed)
        {
            await StopAtAsync(hashed, run, stop).ConfigureAwait(false);
        }
        else if (
            await run.StoreAsync(run.Progress with { IsSwept = true, IsComplete = true, Obstacle = null, Contested = null }, stop)
                .ConfigureAwait(false)
        )
        {
            LogComplete(_index, run.Progress.States);
        }
    }

    /// <summary>The rest of a unique index is still built, once. No grain could correct its value otherwise.</summary>
    private async Task StopAtAsync(Obstacle obstacle, Run run, CancellationToken stop)
    {
        if (
            !await run.StoreAsync(run.Progress with { IsSwept = true, Obstacle = obstacle.Reason }, stop).ConfigureAwait(false)
            || !_index.Definition.IsUnique
            || run.Progress.Contested is not null
        )
        {
            return;
        }

        HashSet<string> contested = [];
        IAsyncEnumerable<Obstacle> all = PagesAfter(run.Progress.After, stop)
            .SelectMany(async (page, cancellation) => (IEnumerable<Obstacle>)await AddAsync(page, cancellation).ConfigureAwait(false))
            .Concat(FindHashedAsync(stop));
        await foreach (Obstacle next in all.Where(next => next.Entry is not null).ConfigureAwait(false))
        {
            if (contested.Add(IndexProgress.HashOf(next.Entry!)) && contested.Count > MaxContested)
            {
                throw new InvalidOperationException(
                    $"More than {MaxContested} values belong to several grains. Remove the index, or correct its function."
                );
            }
        }

        await run.StoreAsync(run.Progress with { Contested = [.. contested] }, stop).ConfigureAwait(false);
    }

    private IAsyncEnumerable<ReadState[]> PagesAfter(string? position, CancellationToken stop) =>
        _index.ScanStatesAsync(position, stop).Chunk(IndexRepair.PageSize);

    private IAsyncEnumerable<Obstacle> FindHashedAsync(CancellationToken stop) =>
        new HashedStates(_index)
            .FindMissingAsync(stop)
            .Select(state => new Obstacle(
                $"The state in the record '{state.Key}' cannot be indexed, because the id of its grain is too long. "
                    + "Move it to a grain with a shorter key.",
                state.Entry
            ));

    private async Task<Obstacle[]> AddAsync(ReadState[] page, CancellationToken stop) =>
        [.. (await Task.WhenAll(page.Select(state => AddAsync(state, stop))).ConfigureAwait(false)).OfType<Obstacle>()];

    private async Task<Obstacle?> AddAsync(ReadState state, CancellationToken stop)
    {
        try
        {
            return (await _repair.AddAsync(state, stop).ConfigureAwait(false)).Duplicate is var (owner, entry)
                ? new Obstacle($"The grains {state.Id.Grain} and {owner} have the same value. Change one of them.", entry)
                : null;
        }
        catch (Exception e) when (IndexRepair.IsCausedByState(e))
        {
            return new Obstacle($"The state of the grain {state.Id.Grain} cannot be indexed: {e.Message}", Entry: null);
        }
    }

    private void Report(string? obstacle)
    {
        if (obstacle is not null && obstacle != _loggedObstacle)
        {
            LogFailed(_index, obstacle);
        }

        _loggedObstacle = obstacle;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The index {Index} is complete, with {States} states")]
    private partial void LogComplete(StateIndex index, long states);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The index {Index} cannot be checked or built now. {Reason}")]
    private partial void LogFailed(StateIndex index, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The index {Index} was wrong: {Missing} states were missing and have been added, and {Duplicates} repeat a unique value"
    )]
    private partial void LogWasWrong(StateIndex index, long missing, long duplicates);

    /// <summary>A state that cannot be added, and the entry that it should have; null if it has no usable value.</summary>
    private sealed record Obstacle(string Reason, byte[]? Entry);

    /// <summary>The progress of one attempt, which is valid as long as its record and the membership are unchanged.</summary>
    private sealed class Run(IndexView view, IndexMonitor monitor)
    {
        private readonly ProgressRecord _record = monitor.Record;
        private IndexView _view = view;

        public IndexProgress Progress => _view.Progress;

        /// <summary>Returns whether the attempt may go on.</summary>
        public async Task<bool> StoreAsync(IndexProgress progress, CancellationToken stop)
        {
            if (progress != Progress)
            {
                _view = _view with
                {
                    Progress = progress,
                    Stored = await _record.StoreAsync(_view.Stored, progress, stop).ConfigureAwait(false),
                };
            }

            return _view.Stored is not null && _view.Membership == monitor.Silos.Version;
        }
    }
}
