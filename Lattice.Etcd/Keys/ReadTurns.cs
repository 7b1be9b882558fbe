namespace Lattice.Etcd.Keys;

/// <summary>
/// Lets each token or user read one range at a time. A read holds the lock of the key space, so a flood of them would otherwise make
/// every other request wait behind all of them. Thread-safe.
/// </summary>
internal sealed class ReadTurns
{
    private readonly Lock _gate = new();

    // The end of each caller's last read.
    private readonly Dictionary<string, Task> _last = new(StringComparer.Ordinal);

    /// <summary>Runs a read after the earlier ones of its caller.</summary>
    public async Task<T> RunAsync<T>(string caller, Func<T> read, CancellationToken cancellation)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task before;
        lock (_gate)
        {
            before = _last.GetValueOrDefault(caller, Task.CompletedTask);
            _last[caller] = ended.Task;
        }

        try
        {
            await before;
            cancellation.ThrowIfCancellationRequested();
            return read();
        }
        finally
        {
            lock (_gate)
            {
                if (_last[caller] == ended.Task)
                {
                    _last.Remove(caller);
                }
            }

            ended.SetResult();
        }
    }
}
