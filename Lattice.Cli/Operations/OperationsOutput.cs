using Lattice.Silo.Status;

namespace Lattice.Cli.Operations;

/// <summary>JSON output of <c>lattice admin operations</c>, documented in <c>docs/json-output.md</c>.</summary>
internal sealed record OperationsOutput(IReadOnlyList<OperationOutput> Operations, string? JournalFailure);

/// <summary>JSON output of <c>lattice admin audit</c>, documented in <c>docs/json-output.md</c>.</summary>
internal sealed record AuditOutput(IReadOnlyList<AuditOutputEvent> Events, string? JournalFailure);

/// <summary>An event in the audit log.</summary>
internal sealed record AuditOutputEvent(DateTimeOffset At, string Who, string What, string Event, string Detail, string Operation);
