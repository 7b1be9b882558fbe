namespace Lattice.Node.Operations;

/// <summary>Executes the steps of one operation. Single-threaded.</summary>
internal sealed class OperationRun
{
    private const string RollBackStep = "roll back";

    private readonly IOperation _operation;
    private readonly TimeProvider _time;
    private readonly Func<OperationRun, Task> _changed;
    private readonly TaskCompletionSource _over = new();
    private readonly List<StepReport> _steps;
    private readonly SortedDictionary<string, string> _facts;
    private OperationReport _report;
    private string? _successor;

    // Cancels the current step.
    private CancellationTokenSource? _attempt;

    /// <summary>Creates a run of a new operation, or of one to be resumed.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="report">Its current state.</param>
    /// <param name="time">Clock.</param>
    /// <param name="changed">
    /// Called after each step. The next step waits for it, so that the journal contains the completed steps.
    /// </param>
    public OperationRun(IOperation operation, OperationReport report, TimeProvider time, Func<OperationRun, Task> changed)
    {
        (_operation, _report, _time, _changed) = (operation, report, time, changed);
        _facts = new SortedDictionary<string, string>(report.Facts.ToDictionary(StringComparer.Ordinal), StringComparer.Ordinal);
        _steps =
        [
            .. operation.Steps.Select(
                (step, i) =>
                    i < report.Steps.Count && report.Steps[i].Name == step.Name
                        ? report.Steps[i]
                        : new StepReport(step.Name, OperationState.Waiting, "", 0, 0)
            ),
        ];
    }

    /// <summary>Resources that the operation locks.</summary>
    public IReadOnlyList<string> LockedResources => _operation.LockedResources;

    public OperationReport Report => _report with { Steps = [.. _steps], Facts = _facts.ToDictionary(StringComparer.Ordinal) };

    /// <summary>Whether the journal contains the state after the latest step.</summary>
    public bool IsJournaled
    {
        set => _report = _report with { IsJournaled = value };
    }

    /// <summary>Cancels the current step and rolls back the completed ones.</summary>
    public void Cancel(string who)
    {
        _report = _report with { CancelledBy = who };
        _attempt?.Cancel();
    }

    /// <summary>Cancels the current step so that another operation can replace this one. Completes when this operation has ended.</summary>
    /// <param name="title">Title of the other operation.</param>
    public Task SupersedeAsync(string title)
    {
        _successor = title;
        _attempt?.Cancel();
        return _over.Task;
    }

    /// <summary>
    /// Runs the remaining steps. If the node shuts down, ends without a result so that another node can resume the operation.
    /// </summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        try
        {
            await _changed(this);
            string? failure = _report.CancelledBy is null ? await AttemptAsync(RunStepsAsync, cancellation) : null;
            if (_report.CancelledBy is { } who)
            {
                failure = $"It was cancelled by {who}. {await AttemptAsync(RollBackAsync, cancellation)}";
            }

            failure = _successor is null ? failure : $"It was replaced by '{_successor}'. The effects of its completed steps remain.";
            _report = _report with
            {
                State = failure is null ? OperationState.Done : OperationState.Failed,
                Failure = failure,
                EndedAt = _time.GetUtcNow(),
            };
            await _changed(this);
        }
        catch (Exception) when (cancellation.IsCancellationRequested)
        {
            // The grain was deactivated, and may be disposed. Its next activation resumes the operation from the journal.
            return;
        }
        finally
        {
            _over.SetResult();
        }
    }

    /// <summary>Runs work that an operator can cancel.</summary>
    /// <returns>The result or the reason for a failure; null if there is nothing to report.</returns>
    private async Task<string?> AttemptAsync(Func<CancellationToken, Task<string?>> work, CancellationToken cancellation)
    {
        if (_successor is not null)
        {
            return null;
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _attempt = stop;
        try
        {
            return await work(stop.Token);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            return null;
        }
        catch (OperationFailedException e)
        {
            return e.Message;
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            // No caller awaits this task, so the error has to be in the journal.
            return $"An unexpected error ended it: {e.GetType().Name}: {e.Message} "
                + "The effects of its completed steps remain; see 'lattice status'.";
        }
        finally
        {
            _attempt = null;
        }
    }

    private async Task<string?> RunStepsAsync(CancellationToken cancellation)
    {
        IReadOnlyList<OperationStep> todo = _operation.Steps;
        for (int i = 0; i < todo.Count; i++)
        {
            cancellation.ThrowIfCancellationRequested();
            if (_steps[i].State != OperationState.Done)
            {
                await RunStepAsync(i, todo[i], cancellation);
            }
        }

        return null;
    }

    private async Task<string?> RollBackAsync(CancellationToken cancellation)
    {
        string outcome = "";
        _steps.Add(new StepReport(RollBackStep, OperationState.Waiting, "", 0, 0));
        await RunStepAsync(
            _steps.Count - 1,
            new OperationStep(RollBackStep, async (progress, stop) => outcome = await _operation.RollBackAsync(progress, stop)),
            cancellation
        );
        return outcome;
    }

    private async Task RunStepAsync(int i, OperationStep step, CancellationToken cancellation)
    {
        _steps[i] = _steps[i] with { State = OperationState.Running };
        var progress = new StepProgress(_facts, (detail, done, total) =>
            _steps[i] = _steps[i] with { Detail = detail, Done = done, Total = total }
        );
        try
        {
            await step.RunAsync(progress, cancellation);
            _steps[i] = _steps[i] with { State = OperationState.Done };
        }
        catch (OperationCanceledException)
        {
            _steps[i] = _steps[i] with { State = OperationState.Waiting, Detail = "not finished" };
            throw;
        }
        catch (Exception)
        {
            _steps[i] = _steps[i] with { State = OperationState.Failed };
            throw;
        }

        await _changed(this);
    }
}
