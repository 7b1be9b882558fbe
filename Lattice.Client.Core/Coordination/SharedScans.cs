using System.Runtime.CompilerServices;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Coordination;

/// <summary>
/// Lets the contenders of a client share their scans of a queue. Thousands that join at once would otherwise each read all the others, and
/// keep the first one from finding out that it is its turn. Thread-safe.
/// </summary>
internal sealed class SharedScans
{
    private static readonly ConditionalWeakTable<ILatticeClient, SharedScans> Clients = [];

    private readonly Lock _gate = new();

    // Has an entry while a scan runs. Its value is for the callers that came meanwhile.
    private readonly Dictionary<string, TaskCompletionSource<ScannedRecord[]>?> _next = new(StringComparer.Ordinal);

    public static SharedScans Of(ILatticeClient client) => Clients.GetOrCreateValue(client);

    /// <summary>Returns the result of a scan that begins after this call.</summary>
    /// <param name="name">The same for all scans that can stand for each other.</param>
    /// <param name="scan">Begins one.</param>
    public Task<ScannedRecord[]> ReadAsync(string name, Func<IAsyncEnumerable<ScannedRecord>> scan)
    {
        lock (_gate)
        {
            if (!_next.TryAdd(name, null))
            {
                return (_next[name] ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
        }

        return RunAsync(name, scan);
    }

    private async Task<ScannedRecord[]> RunAsync(string name, Func<IAsyncEnumerable<ScannedRecord>> scan)
    {
        try
        {
            return await scan().ToArrayAsync().ConfigureAwait(false);
        }
        finally
        {
            if (TakeNext(name) is { } next)
            {
                _ = RunAsync(name, scan).ContinueWith(next.SetFromTask, TaskScheduler.Default);
            }
        }
    }

    private TaskCompletionSource<ScannedRecord[]>? TakeNext(string name)
    {
        lock (_gate)
        {
            _next.Remove(name, out TaskCompletionSource<ScannedRecord[]>? next);
            if (next is not null)
            {
                _next[name] = null;
            }

            return next;
        }
    }
}
