namespace Lattice.Client.Core.Coordination;

/// <summary>How locks, leases and elections treat failed requests.</summary>
internal static class Failures
{
    /// <summary>Pause after a transient failure. The client has already retried the request.</summary>
    public static TimeSpan Pause { get; } = TimeSpan.FromMilliseconds(200);

    public static bool IsTransient(LatticeException failure) =>
        failure
            is LatticeUnavailableException
                or LatticeTimeoutException
                or LatticeOverloadedException
                or LatticeDiskFullException
                or LatticeQuotaException
                or LatticeWatchExpiredException;

    /// <summary>Waits for a request whose failure needs no report, because a time to live has the same effect later.</summary>
    public static async Task BestEffortAsync(Task request) => await request.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
