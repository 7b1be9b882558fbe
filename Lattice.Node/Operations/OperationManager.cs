using System.Globalization;
using Lattice.Core.Histories;
using Lattice.Core.Hosting;
using Lattice.Node.Hosting;
using Lattice.Node.Telemetry;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Operations;

/// <summary>
/// Manages the operations of the cluster and the audit trail. Prevents conflicting operations from running concurrently, and
/// resumes those of failed nodes. Single-threaded.
/// </summary>
public sealed partial class OperationManager : IDisposable
{
    private const int RememberedOperations = 100;
    private const int RememberedEvents = 500;
    private const int JournalAttempts = 4;

    // Name of the fact that stores the title of the replaced operation.
    private const string Corrected = "corrected";

    // Name of the fact that stores the Promotion at the start of the operation.
    private const string PromotionFact = "promotion";

    private readonly Func<OperationRequest, IOperation?> _find;
    private readonly IStateStore<JournalContent> _store;
    private readonly RunningOperations _metric;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Dictionary<Guid, OperationRun> _running = [];
    private readonly List<OperationReport> _ended = [];
    private readonly List<AuditEvent> _events = [];
    private readonly CancellationTokenSource _closed = new();
    private Task _starting = Task.CompletedTask;
    private bool _hasUnwritten;

    internal OperationManager(
        Func<OperationRequest, IOperation?> find,
        IStateStore<JournalContent> store,
        RunningOperations running,
        TimeProvider time,
        ILogger logger
    ) => (_find, _store, _metric, _time, _logger) = (find, store, running, time, logger);

    /// <summary>Returns the history with which the present nodes have taken over as a standby; null if they have not.</summary>
    internal Func<string?> Promotion { get; init; } = static () => null;

    /// <summary>Returns the audit events of the promotions. They are part of the history, so no failure can leave one out.</summary>
    internal Func<IEnumerable<AuditEvent>> PromotionEvents { get; init; } = static () => [];

    /// <summary>Creates the manager on a node. Its host has to keep one in the whole cluster.</summary>
    public static OperationManager Create(IServiceProvider node, IStateStore<JournalContent> store, ILogger logger) =>
        new(
            node.GetRequiredService<OperationCatalog>().Find,
            store,
            node.GetRequiredService<RunningOperations>(),
            node.GetRequiredService<TimeProvider>(),
            logger
        )
        {
            Promotion = () =>
                node.GetRequiredService<ReplicaHost>().History.Own?.Branches.LastOrDefault(branch => branch.IsPromotion) is { } last
                    ? History.Format(last.Id)
                    : null,
            PromotionEvents = () =>
                from branch in node.GetRequiredService<ReplicaHost>().History.Own?.Branches ?? []
                where branch.PromotedBy is not null
                let at = DateTimeOffset.FromUnixTimeMilliseconds((long)branch.BeganMs)
                select new AuditEvent(
                    at,
                    branch.PromotedBy!,
                    "promote the standby",
                    "done",
                    $"history {History.Format(branch.Id)}",
                    Guid.Empty
                ),
        };

    public async Task<OperationPlan> PlanAsync(OperationRequest request)
    {
        await ResumeAsync();
        OperationPlan plan = await CheckAsync(request, _find(request));
        if (plan.Refusal is { } refusal)
        {
            await RefuseAsync(request, refusal);
        }

        return plan;
    }

    /// <summary>Starts an operation if it is permitted.</summary>
    public async Task<OperationReport> StartAsync(OperationRequest request)
    {
        // Serialized: otherwise two conflicting operations could start because neither sees the other.
        Task before = _starting;
        var done = new TaskCompletionSource();
        _starting = done.Task;
        try
        {
            await before;
            await ResumeAsync();
            return FindKnown(request.Id) ?? await BeginAsync(request);
        }
        finally
        {
            done.SetResult();
        }
    }

    /// <returns>The state of the operation; null if the id is unknown.</returns>
    /// <exception cref="TimeoutException">
    /// The operation may be in the journal, which is unavailable. Clients repeat the call.
    /// </exception>
    public async Task<OperationReport?> FindAsync(Guid id)
    {
        if (FindKnown(id) is null && !_store.MayHaveUnreadState)
        {
            // Nodes that started without a majority each have an activation for a while. Another one may have begun the operation.
            _store.Invalidate();
        }

        await ResumeAsync();
        return FindKnown(id)
            ?? (
                _store.MayHaveUnreadState ? throw new TimeoutException($"The history of operations is unavailable: {_store.Failure}") : null
            );
    }

    /// <summary>Cancels an operation, which then rolls back its completed steps. Idempotent.</summary>
    /// <returns>The state of the operation; null if the id is unknown.</returns>
    public async Task<OperationReport?> CancelAsync(Guid id, string who)
    {
        await ResumeAsync();
        if (_running.TryGetValue(id, out OperationRun? run) && run.Report is { CancelledBy: null, Request: var request })
        {
            _events.Add(new AuditEvent(_time.GetUtcNow(), who, request.Title, "cancelled", "", id));
            LogCancelled(request.Title, who);
            run.Cancel(who);
            await WriteAsync();
        }

        return await FindAsync(id);
    }

    public async Task<OperationHistory> ListAsync()
    {
        await ResumeAsync();
        return new OperationHistory
        {
            Operations = [.. _running.Values.Select(r => r.Report).Concat(_ended).OrderByDescending(o => o.BeganAt)],
            Events = [.. _events.Concat(PromotionEvents()).OrderByDescending(e => e.At)],
            JournalFailure = _store.Failure,
        };
    }

    /// <summary>Records an operator action that is not an operation. Idempotent.</summary>
    public async Task NoteAsync(AuditEvent told)
    {
        await ResumeAsync();
        if (!_events.Contains(told))
        {
            _events.Add(told);
            await WriteAsync();
        }
    }

    /// <summary>Records a rejected request.</summary>
    public async Task NoteDeniedAsync(string who, string what, string why)
    {
        await ResumeAsync();
        _events.Add(new AuditEvent(_time.GetUtcNow(), who, what, "denied", why, Guid.Empty));
        await WriteAsync();
    }

    /// <summary>Called periodically. Resumes the operations of failed nodes, and retries failed writes to the journal.</summary>
    public async Task MaintainAsync()
    {
        await ResumeAsync();
        if (_hasUnwritten && await WriteAsync())
        {
            for (int i = 0; i < _ended.Count; i++)
            {
                _ended[i] = _ended[i] with { IsJournaled = true };
            }
        }
    }

    /// <summary>Reads the journal if that has not succeeded yet, and resumes unfinished operations.</summary>
    internal async Task ResumeAsync()
    {
        if (await _store.ReadAsync() is not { } content)
        {
            return;
        }

        _events.InsertRange(0, content.Events.Except(_events).ToList());
        var resumed = new List<OperationRun>();
        foreach (
            OperationReport known in content.Operations.Where(o =>
                !_running.ContainsKey(o.Request.Id) && !_ended.Exists(e => e.Request.Id == o.Request.Id)
            )
        )
        {
            if (known.HasEnded || _find(Resumed(known.Request)) is not { } operation)
            {
                _ended.Add(known);
                continue;
            }

            if (FindObstacleToResumption(known, operation) is { } obstacle)
            {
                string why = $"{obstacle} The effects of its completed steps remain; see 'lattice status'.";
                Note(known.Request, "failed", why);
                _ended.Add(known with { State = OperationState.Failed, Failure = why });
                _hasUnwritten = true;
                continue;
            }

            Note(known.Request, "resumed", "the node that ran it failed or gave it up");
            LogResumed(known.Request.Title, known.Request.Who);
            resumed.Add(Add(operation, known with { Resumptions = known.Resumptions + 1 }));
        }

        // Each operation first writes the journal with all known operations.
        foreach (OperationRun run in resumed)
        {
            _ = run.RunAsync(_closed.Token);
        }
    }

    /// <summary>Stops the running operations so that another node can resume them.</summary>
    public Task CloseAsync()
    {
        _metric.SetCount(0);
        return _closed.CancelAsync();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _closed.Dispose();
        _store.Dispose();
    }

    /// <summary>
    /// Clears the confirmation of a resumed leadership transfer. The operator accepted the data loss for the nodes that were
    /// available then. Other nodes may be starting now.
    /// </summary>
    private static OperationRequest Resumed(OperationRequest request) =>
        request.Kind == OperationKind.TransferLeadership ? request with { IsConfirmed = false } : request;

    private string? FindObstacleToResumption(OperationReport known, IOperation operation)
    {
        // The ids of nodes mean other machines now. A move of slots has to end, on whatever nodes.
        bool movesSlots = known.Request.Kind is OperationKind.SplitGroup or OperationKind.MergeGroups;
        if (!movesSlots && known.Facts.GetValueOrDefault(PromotionFact) != Promotion())
        {
            return "It was meant for the nodes of a former primary, and a standby has taken over since.";
        }

        // The other operation started while the journal was unavailable. The later decision takes precedence.
        return (FindConflicting(known.Request, operation)?.Report ?? FindLaterConflicting(known, operation)) is { } other
            ? $"The node that ran it failed, and '{other.Request.Title}' was started before it could be resumed."
            : null;
    }

    private OperationReport? FindKnown(Guid id) =>
        _running.TryGetValue(id, out OperationRun? run) ? run.Report : _ended.Find(o => o.Request.Id == id);

    private static OperationPlan Unknown(OperationRequest request) =>
        new()
        {
            Refusal =
                $"The node that responded does not support the operation '{request.Title}': it runs an earlier version of Lattice. "
                + "Upgrade all nodes first. Nothing was done.",
        };

    private async Task<OperationReport> BeginAsync(OperationRequest request)
    {
        IOperation? operation = _find(request);
        OperationPlan plan = await CheckAsync(request, operation);

        // The check may have resumed operations of a failed node in the meantime.
        string? refusal = plan.Refusal
            ?? Conflict(request, operation!)
            ?? (plan.Confirmation.Length > 0 && !request.IsConfirmed ? $"It was not confirmed. {plan.Warning}" : null);
        var report = new OperationReport
        {
            Request = request,
            Refusal = refusal,
            State = refusal is null ? OperationState.Running : OperationState.Failed,
            BeganAt = _time.GetUtcNow(),
        };
        if (refusal is not null)
        {
            await RefuseAsync(request, refusal);
            return report;
        }

        if (FindConflicting(request, operation!) is { } corrected)
        {
            await corrected.SupersedeAsync(request.Title);

            // Keeps the facts of the replaced operation, so that a cancellation also rolls back its steps.
            report = report with
            {
                Facts = new Dictionary<string, string>(corrected.Report.Facts, StringComparer.Ordinal)
                {
                    [Corrected] = corrected.Report.Request.Title,
                },
            };
        }

        if (Promotion() is { } promotion)
        {
            report = report with
            {
                Facts = new Dictionary<string, string>(report.Facts, StringComparer.Ordinal) { [PromotionFact] = promotion },
            };
        }

        Note(request, "began", "");
        LogBegun(request.Title, request.Reason is null ? request.Who : $"{request.Who} ({request.Reason})");
        OperationRun run = Add(operation!, report);
        _ = run.RunAsync(_closed.Token);
        await JournalStartAsync();
        return run.Report;
    }

    /// <summary>
    /// This activation may end at any time, so the caller learns of the start only after the journal has it. A failure from before an
    /// election does not count. Only if the storage keeps failing does the operation run without the journal.
    /// </summary>
    private async Task JournalStartAsync()
    {
        for (int attempt = 1; !await WriteAsync() && attempt < JournalAttempts; attempt++)
        {
            _store.Invalidate();
        }
    }

    private async Task<OperationPlan> CheckAsync(OperationRequest request, IOperation? operation) =>
        operation is null ? Unknown(request)
        : Conflict(request, operation) is { } conflict ? new OperationPlan { Refusal = conflict }
        : await operation.PlanAsync(isCorrection: FindConflicting(request, operation) is not null, _closed.Token);

    private async Task RefuseAsync(OperationRequest request, string why)
    {
        Note(request, "refused", why);
        LogRefused(request.Title, request.Who, why);
        await WriteAsync();
    }

    private OperationRun Add(IOperation operation, OperationReport report)
    {
        var run = new OperationRun(operation, report, _time, OnChangedAsync);
        _running.Add(report.Request.Id, run);
        _metric.SetCount(_running.Count);
        return run;
    }

    private async Task OnChangedAsync(OperationRun run)
    {
        OperationReport report = run.Report;
        if (report.HasEnded && _running.Remove(report.Request.Id))
        {
            _metric.SetCount(_running.Count);
            _ended.Add(report);
            Note(report.Request, report.State == OperationState.Done ? "done" : "failed", report.Failure ?? "");
            LogEnded(report.Request.Title, report.State, report.Failure ?? "");
        }

        run.IsJournaled = await WriteAsync();
        int place = _ended.FindIndex(o => o.Request.Id == report.Request.Id);
        if (place >= 0)
        {
            _ended[place] = run.Report;
        }
    }

    private async Task<bool> WriteAsync()
    {
        await ResumeAsync();
        bool isWritten = await _store.WriteAsync(() =>
        {
            _ended.RemoveRange(0, Math.Max(0, _ended.Count - RememberedOperations));
            _events.RemoveRange(0, Math.Max(0, _events.Count - RememberedEvents));

            // The written copy is marked as journaled because it can be read only after a successful write.
            return new JournalContent
            {
                Operations = [.. _ended.Concat(_running.Values.Select(r => r.Report)).Select(o => o with { IsJournaled = true })],
                Events = [.. _events],
            };
        });
        _hasUnwritten = !isWritten;
        return isWritten;
    }

    private string? Conflict(OperationRequest request, IOperation operation) =>
        FindConflicting(request, operation)?.Report is { } other && !operation.Replaces(other.Request)
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"'{other.Request.Title}' has been running since {other.BeganAt:HH:mm:ss} UTC, for {other.Request.Who}. "
                    + $"'lattice admin operations' shows its progress. Repeat the command when it has ended, "
                    + $"or cancel it with 'lattice admin cancel {other.Request.Id.ToString("D")[..8]}'. Nothing was done."
            )
            : null;

    /// <summary>Returns a running operation that conflicts with this one.</summary>
    private OperationRun? FindConflicting(OperationRequest request, IOperation operation) =>
        _running.Values.FirstOrDefault(run =>
            run.Report.Request.Id != request.Id && run.LockedResources.Intersect(operation.LockedResources, StringComparer.Ordinal).Any()
        );

    /// <summary>Returns a later operation that has ended and conflicts with this one.</summary>
    private OperationReport? FindLaterConflicting(OperationReport known, IOperation operation) =>
        _ended.Find(o =>
            o.BeganAt > known.BeganAt
            && _find(o.Request)?.LockedResources.Intersect(operation.LockedResources, StringComparer.Ordinal).Any() == true
        );

    private void Note(OperationRequest request, string what, string detail)
    {
        // The balancer would displace the operators' actions. With access control, no caller has its name: the token's is added.
        if (request.Who != Balancer.Name || request.Reason is null)
        {
            _events.Add(new AuditEvent(_time.GetUtcNow(), request.Who, request.Title, what, detail, request.Id));
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Operation '{Title}' started for {Who}")]
    private partial void LogBegun(string title, string who);

    [LoggerMessage(Level = LogLevel.Information, Message = "Operation '{Title}' cancelled by {Who}")]
    private partial void LogCancelled(string title, string who);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Operation '{Title}' of {Who} was resumed on this node after its node failed or gave it up"
    )]
    private partial void LogResumed(string title, string who);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Operation '{Title}' of {Who} was rejected: {Reason}")]
    private partial void LogRefused(string title, string who, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Operation '{Title}' ended: {State}. {Reason}")]
    private partial void LogEnded(string title, OperationState state, string reason);
}
