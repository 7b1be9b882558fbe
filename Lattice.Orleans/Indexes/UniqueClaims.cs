using Lattice.Client.Core.Applications;

namespace Lattice.Orleans.Indexes;

/// <summary>Holds back the writes that take a value of a unique index, while a state without an entry may have that value.</summary>
internal sealed class UniqueClaims(IndexMonitor monitor, TimeProvider time)
{
    /// <summary>How long writes rely on one look at the index. A silo that makes it incomplete waits as long before it writes.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromMilliseconds(500);

    // Well below the 30 s after which Orleans' callers give up.
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Polling = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private (Task<IndexProgress> Progress, long Began, MembershipVersion Membership)? _look;

    /// <exception cref="IndexIncompleteException">The index still cannot decide.</exception>
    public async ValueTask RequireDecidedAsync(byte[] entry, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        while (await LookAsync().WaitAsync(cancellation).ConfigureAwait(false) is var progress && !progress.Decides(entry))
        {
            if (time.GetElapsedTime(began) > MaxWait)
            {
                throw new IndexIncompleteException(
                    $"The unique index {monitor.Index} is not complete, so it cannot tell whether another grain has the value. "
                        + $"Nothing was written. {progress.Obstacle ?? $"Its build has read {progress.States} states. Write again later."}"
                );
            }

            await Task.Delay(Polling, time, cancellation).ConfigureAwait(false);
        }
    }

    private Task<IndexProgress> LookAsync()
    {
        lock (_gate)
        {
            MembershipVersion membership = monitor.Silos.Version;
            if (_look is not { } look || look.Progress.IsFaulted || look.Membership != membership || IsOver(look.Began))
            {
                _look = look = (Task.Run(() => monitor.ReadAsync(CancellationToken.None)), time.GetTimestamp(), membership);
            }

            return look.Progress;
        }

        bool IsOver(long began) => time.GetElapsedTime(began) > Lease;
    }
}
