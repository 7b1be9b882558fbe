using System.Collections.Concurrent;
using System.Globalization;
using Lattice.Client;

namespace Lattice.Cluster.Tests.Harness;

/// <summary>Clients that write continuously and record the acknowledged values.</summary>
internal sealed class Writers : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly LatticeClient _client;
    private readonly ConcurrentDictionary<string, string> _acknowledged = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stop = new();
    private readonly Task[] _writers;
    private int _count;

    public Writers(LatticeClient client, int writers)
    {
        _client = client;
        _writers = [.. Enumerable.Range(0, writers).Select(WriteAsync)];
    }

    /// <summary>Waits for this many further acknowledgements.</summary>
    public Task UntilMoreAsync(int more)
    {
        int wanted = Volatile.Read(ref _count) + more;
        return Eventually.HoldsAsync(
            () => Volatile.Read(ref _count) >= wanted || Array.Exists(_writers, w => w.IsFaulted),
            Timeout,
            $"{more} more writes are acknowledged"
        );
    }

    /// <summary>Stops the writers and checks every acknowledged value.</summary>
    public async Task<Dictionary<string, string>> VerifyAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_writers);
        foreach ((string key, string value) in _acknowledged)
        {
            Assert.Equal(value, (await _client.GetAsync(key))?.Text);
        }

        return new Dictionary<string, string>(_acknowledged, StringComparer.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_writers);
        _stop.Dispose();
    }

    private async Task WriteAsync(int writer)
    {
        for (int i = 0; !_stop.IsCancellationRequested; i++)
        {
            // Keys are overwritten repeatedly, so that a delayed write would be detected.
            string key = string.Create(CultureInfo.InvariantCulture, $"key-{writer}-{i % 20}");
            string value = string.Create(CultureInfo.InvariantCulture, $"value-{i}");
            await _client.PutAsync(key, value);
            _acknowledged[key] = value;
            Interlocked.Increment(ref _count);
        }
    }
}
