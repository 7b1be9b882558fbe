namespace Lattice.Silo.Records;

/// <summary>A lease, with its time to live.</summary>
public sealed record LeaseReport(string Lease, double? TtlSeconds = null, DateTimeOffset? Expires = null);
