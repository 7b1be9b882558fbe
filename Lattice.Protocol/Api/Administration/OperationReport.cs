namespace Lattice.Grains;

/// <summary>State of an operation or one of its steps.</summary>
public enum OperationState
{
    /// <summary>Not started yet.</summary>
    Waiting = 0,

    /// <summary>In progress.</summary>
    Running = 1,

    /// <summary>Completed.</summary>
    Done = 2,

    /// <summary>Ended before completion.</summary>
    Failed = 3,
}

/// <summary>Report on an operation.</summary>
[GenerateSerializer, Immutable, Alias("lattice.operation-report")]
public sealed record OperationReport
{
    /// <summary>The request.</summary>
    [Id(0)]
    public required OperationRequest Request { get; init; }

    /// <summary>Reason why the operation did not start and the remedy; null if it started.</summary>
    [Id(1)]
    public string? Refusal { get; init; }

    /// <summary>State of the operation.</summary>
    [Id(2)]
    public OperationState State { get; init; }

    /// <summary>Start time.</summary>
    [Id(3)]
    public DateTimeOffset BeganAt { get; init; }

    /// <summary>End time; null if the operation is not over.</summary>
    [Id(4)]
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>Steps in order of execution.</summary>
    [Id(5)]
    public IReadOnlyList<StepReport> Steps { get; init; } = [];

    /// <summary>Reason for the failure, its consequences and the remedy; null if the operation did not fail.</summary>
    [Id(6)]
    public string? Failure { get; init; }

    /// <summary>Results by name; see <c>docs/json-output.md</c>.</summary>
    [Id(7)]
    public IReadOnlyDictionary<string, string> Facts { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Whether the operation is in the journal, which allows another node to resume it.</summary>
    [Id(8)]
    public bool IsJournaled { get; init; }

    /// <summary>Number of times that another node resumed the operation after a failure.</summary>
    [Id(9)]
    public int Resumptions { get; init; }

    /// <summary>
    /// Caller that cancelled the operation; null if it was not cancelled. After the end, <see cref="Failure"/> describes the
    /// rollback.
    /// </summary>
    [Id(10)]
    public string? CancelledBy { get; init; }

    /// <summary>Whether the operation is over.</summary>
    public bool HasEnded => State is OperationState.Done or OperationState.Failed;
}

/// <summary>Report on a step of an operation.</summary>
/// <param name="Name">Description of the step.</param>
/// <param name="State">State of the step.</param>
/// <param name="Detail">Condition that the step waits for, or its result.</param>
/// <param name="Done">Completed units of <paramref name="Total"/>.</param>
/// <param name="Total">Total units; 0 if unknown.</param>
[GenerateSerializer, Immutable, Alias("lattice.step-report")]
public sealed record StepReport(
    [property: Id(0)] string Name,
    [property: Id(1)] OperationState State,
    [property: Id(2)] string Detail,
    [property: Id(3)] long Done,
    [property: Id(4)] long Total
);

/// <summary>An event in the audit trail.</summary>
/// <param name="At">Time of the event.</param>
/// <param name="Who">Operator.</param>
/// <param name="What">The operation.</param>
/// <param name="Event">began, resumed, cancelled, done, failed, refused or denied.</param>
/// <param name="Detail">Reason for a failure or rejection.</param>
/// <param name="Operation">Id of the operation; empty if the caller was not authorized.</param>
[GenerateSerializer, Immutable, Alias("lattice.audit-event")]
public sealed record AuditEvent(
    [property: Id(0)] DateTimeOffset At,
    [property: Id(1)] string Who,
    [property: Id(2)] string What,
    [property: Id(3)] string Event,
    [property: Id(4)] string Detail,
    [property: Id(5)] Guid Operation
);

/// <summary>The latest operations and events of the audit trail.</summary>
[GenerateSerializer, Immutable, Alias("lattice.operation-history")]
public sealed record OperationHistory
{
    /// <summary>The latest operations, newest first.</summary>
    [Id(0)]
    public IReadOnlyList<OperationReport> Operations { get; init; } = [];

    /// <summary>Events of the audit trail, newest first.</summary>
    [Id(1)]
    public IReadOnlyList<AuditEvent> Events { get; init; } = [];

    /// <summary>
    /// Reason why the journal is unavailable and the response contains only what its node holds in memory; null if the journal
    /// was read.
    /// </summary>
    [Id(2)]
    public string? JournalFailure { get; init; }
}
