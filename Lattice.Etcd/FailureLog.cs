using System.Diagnostics;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Lattice.Etcd;

/// <summary>Logs failures that need an operator, at most one in ten seconds.</summary>
internal sealed class FailureLog(IEtcdGroup group, ILogger logger, CancellationToken stopping)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private long _loggedAt;

    /// <summary>Returns the error for the client.</summary>
    public RpcException Report(Exception failure)
    {
        if (failure is RpcException || stopping.IsCancellationRequested)
        {
            return failure as RpcException ?? Errors.Stopped;
        }

        if (failure is DamagedMemoryException)
        {
            group.Halt(failure.Message);

            // Clients try another node.
            return Errors.Stopped;
        }

        if (failure is InvalidDataException)
        {
            if (IsDue())
            {
                logger.LogError("The etcd key space cannot be loaded. {Reason} Restore its records from a backup", failure.Message);
            }

            return Errors.Corrupt;
        }

        if (IsDue())
        {
            logger.LogError(failure, "A request to the etcd endpoint failed unexpectedly");
        }

        return Errors.Of(StatusCode.Internal, "lattice: the request failed, and its outcome is unknown. See the log of the node");
    }

    public void QuotaExceeded(long quotaBytes) =>
        logger.LogWarning(
            "The etcd key space has reached its quota of {Megabytes} MiB and rejects puts. Run 'etcdctl compaction REVISION' or raise "
                + "[etcd] quota_mb, then run 'etcdctl alarm disarm'",
            quotaBytes >> 20
        );

    private bool IsDue()
    {
        long last = Volatile.Read(ref _loggedAt);
        return Stopwatch.GetElapsedTime(last) >= Interval
            && Interlocked.CompareExchange(ref _loggedAt, Stopwatch.GetTimestamp(), last) == last;
    }
}
