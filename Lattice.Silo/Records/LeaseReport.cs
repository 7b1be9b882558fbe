namespace Lattice.Silo.Records;

/// <summary>JSON output of <c>lattice lease</c>, documented in <c>docs/cli.md</c>.</summary>
public sealed record LeaseReport(string Lease, double? TtlSeconds = null, DateTimeOffset? Expires = null);
