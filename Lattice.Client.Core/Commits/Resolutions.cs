using Lattice.Client.Core.Gateways;
using Lattice.Protocol.Threading;

namespace Lattice.Client.Core.Commits;

/// <summary>The transactions whose callers have their answers, and whose keys this client still unlocks. Thread-safe.</summary>
internal sealed class Resolutions(ClientRuntime runtime)
{
    private const int MaxRunning = 4096;

    // After about this time, the leaders of the groups do the work.
    private static readonly TimeSpan LongestDrain = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private int _running;
    private TaskCompletionSource? _drained;

    /// <summary>Follows a resolution, and ignores its failure. Returns at once, unless too many are running.</summary>
    /// <param name="resolution">The resolution.</param>
    /// <param name="timeLeft">How long the transaction's caller may still wait.</param>
    public async Task AddAsync(Task resolution, TimeSpan timeLeft)
    {
        bool isFull;
        lock (_gate)
        {
            isFull = ++_running > MaxRunning;
        }

        Task followed = FollowAsync(resolution);
        if (isFull)
        {
            await followed.WaitAtMostAsync(timeLeft, runtime.Time).ConfigureAwait(false);
        }
    }

    /// <summary>Precedes the end of the connections, so that a short-lived process leaves no key locked.</summary>
    public async Task DrainAsync()
    {
        Task drained;
        lock (_gate)
        {
            drained = _running == 0 ? Task.CompletedTask : (_drained ??= new TaskCompletionSource()).Task;
        }

        await drained.WaitAtMostAsync(LongestDrain, runtime.Time).ConfigureAwait(false);
    }

    private async Task FollowAsync(Task resolution)
    {
        await resolution.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        TaskCompletionSource? drained;
        lock (_gate)
        {
            drained = --_running == 0 ? _drained : null;
        }

        drained?.TrySetResult();
    }
}
