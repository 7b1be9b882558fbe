using System.Text;
using Lattice.Client;

namespace Lattice.Cli.Benchmark;

/// <summary>The records of a benchmark: a fixed number under a unique prefix, deleted afterwards.</summary>
internal sealed class BenchmarkKeys
{
    private const int Count = 10_000;
    private const int Concurrency = 256;

    private readonly byte[][] _keys;

    public BenchmarkKeys(string run)
    {
        Prefix = $"lattice-benchmark/{run}/";
        _keys = [.. Enumerable.Range(0, Count).Select(i => Encoding.UTF8.GetBytes($"{Prefix}{i:00000}"))];
    }

    /// <summary>Common prefix of the keys.</summary>
    public string Prefix { get; }

    /// <summary>Returns a random key.</summary>
    public byte[] Pick(Random random) => _keys[random.Next(_keys.Length)];

    /// <summary>Writes all records, so that reads find them.</summary>
    public Task FillAsync(LatticeClient client, int valueSize, CancellationToken cancellation)
    {
        byte[] value = new byte[valueSize];
        return ForAllAsync(async (key, token) => await client.PutAsync(key, value, cancellation: token), cancellation);
    }

    /// <summary>Deletes all records.</summary>
    public Task RemoveAsync(LatticeClient client, CancellationToken cancellation) =>
        ForAllAsync(async (key, token) => await client.DeleteAsync(key, token), cancellation);

    private Task ForAllAsync(Func<byte[], CancellationToken, ValueTask> action, CancellationToken cancellation) =>
        Parallel.ForEachAsync(
            _keys,
            new ParallelOptions { MaxDegreeOfParallelism = Concurrency, CancellationToken = cancellation },
            action
        );
}
