namespace Lattice.Client.Core.Commits;

/// <summary>
/// Lets this client's transactions over groups take turns for a key, in the order of their arrival. The groups have no queue for a locked
/// key, so among many competitors some would never get it. Thread-safe.
/// </summary>
internal sealed class KeyQueue
{
    private readonly Dictionary<ReadOnlyMemory<byte>, TaskCompletionSource> _last = new(KeyComparer.Instance);

    /// <summary>Runs work after all earlier work with one of the keys. That has an earlier deadline, so the wait needs none.</summary>
    /// <param name="keys">The keys.</param>
    /// <param name="work">The work.</param>
    /// <param name="waits">Is called if there is such earlier work.</param>
    public async Task<T> RunAsync<T>(IEnumerable<ReadOnlyMemory<byte>> keys, Func<Task<T>> work, Action waits)
    {
        var turns = keys.Distinct(KeyComparer.Instance).Select(key => (Key: key, Done: new TaskCompletionSource())).ToList();
        var earlier = new List<Task>();

        // All keys at once, so that no two transactions wait for each other.
        lock (_last)
        {
            foreach ((ReadOnlyMemory<byte> key, TaskCompletionSource done) in turns)
            {
                earlier.Add(_last.Remove(key, out TaskCompletionSource? before) ? before.Task : Task.CompletedTask);
                _last.Add(key, done);
            }
        }

        try
        {
            Task turn = Task.WhenAll(earlier);
            if (!turn.IsCompleted)
            {
                waits();
            }

            await turn.ConfigureAwait(false);
            return await work().ConfigureAwait(false);
        }
        finally
        {
            lock (_last)
            {
                turns.ForEach(turn => _ = _last.GetValueOrDefault(turn.Key) == turn.Done && _last.Remove(turn.Key));
            }

            turns.ForEach(turn => turn.Done.SetResult());
        }
    }
}
