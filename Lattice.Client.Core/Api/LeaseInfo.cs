namespace Lattice.Client;

/// <summary>A lease that has not ended.</summary>
/// <param name="Id">Id of the lease.</param>
/// <param name="TimeToLive">Time to live with which it was granted or last renewed.</param>
/// <param name="ExpiresAt">When it ends unless it is renewed, by the clock of its group.</param>
public sealed record LeaseInfo(ulong Id, TimeSpan TimeToLive, DateTimeOffset ExpiresAt);
