using System.Text;
using Lattice.Client.Core.Recipes;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Client;

/// <summary>Further reads and writes for every <see cref="ILatticeClient"/>. They fail with a <see cref="LatticeException"/>.</summary>
public static class RecordExtensions
{
    /// <summary>Concurrent requests of a method for many keys. The client joins them into one call for each group.</summary>
    internal const int Window = 256;

    /// <summary>Sets a record, and returns its new revision.</summary>
    public static Task<ulong> PutAsync(
        this ILatticeClient client,
        string key,
        ReadOnlyMemory<byte> value,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    ) => client.PutAsync(Bytes(key), value, timeToLive, cancellation);

    /// <summary>Sets a record if it is in the expected state.</summary>
    public static Task<CompareAndSetResult> CompareAndSetAsync(
        this ILatticeClient client,
        string key,
        Expected expected,
        ReadOnlyMemory<byte> value,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    ) => client.CompareAndSetAsync(Bytes(key), expected, value, timeToLive, cancellation);

    /// <summary>Reads a record from one replica, which may be stale. Returns null if it does not exist there.</summary>
    public static Task<LatticeRecord?> GetLocalAsync(
        this ILatticeClient client,
        ReadOnlyMemory<byte> key,
        CancellationToken cancellation = default
    ) => client.GetAsync(key, ReadConsistency.Local, cancellation);

    /// <inheritdoc cref="GetLocalAsync(ILatticeClient, ReadOnlyMemory{byte}, CancellationToken)"/>
    public static Task<LatticeRecord?> GetLocalAsync(this ILatticeClient client, string key, CancellationToken cancellation = default) =>
        client.GetLocalAsync(Bytes(key), cancellation);

    /// <summary>Reads records in few calls. Each read is linearizable; only a transaction reads several at the same moment.</summary>
    /// <returns>The record of each key, or null, in the order of the keys.</returns>
    public static async Task<IReadOnlyList<LatticeRecord?>> GetManyAsync(
        this ILatticeClient client,
        IEnumerable<ReadOnlyMemory<byte>> keys,
        CancellationToken cancellation = default
    )
    {
        var records = new List<LatticeRecord?>();
        foreach (ReadOnlyMemory<byte>[] part in keys.Chunk(Window))
        {
            records.AddRange(
                await Task.WhenAll(part.Select(key => client.GetAsync(key, cancellation: cancellation))).ConfigureAwait(false)
            );
        }

        return records;
    }

    /// <inheritdoc cref="GetManyAsync(ILatticeClient, IEnumerable{ReadOnlyMemory{byte}}, CancellationToken)"/>
    public static Task<IReadOnlyList<LatticeRecord?>> GetManyAsync(
        this ILatticeClient client,
        IEnumerable<string> keys,
        CancellationToken cancellation = default
    ) => client.GetManyAsync(keys.Select(Bytes), cancellation);

    /// <summary>Adds to a counter, and returns the sum. A counter is a 64-bit integer in decimal digits; a missing one is 0.</summary>
    /// <remarks>The time to live applies to a new counter. An existing one keeps its expiry.</remarks>
    /// <exception cref="LatticeRequestException">The value is no such integer, or the sum would be none.</exception>
    public static async Task<long> IncrementAsync(
        this ILatticeClient client,
        ReadOnlyMemory<byte> key,
        long delta = 1,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    )
    {
        var add = new Command([], [Operation.Increment(key, delta, timeToLive)]);
        return Sum((await client.ExecuteAsync(add, cancellation).ConfigureAwait(false)).Records[0], delta);
    }

    /// <inheritdoc cref="IncrementAsync(ILatticeClient, ReadOnlyMemory{byte}, long, TimeSpan?, CancellationToken)"/>
    public static Task<long> IncrementAsync(
        this ILatticeClient client,
        string key,
        long delta = 1,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    ) => client.IncrementAsync(Bytes(key), delta, timeToLive, cancellation);

    /// <summary>Restarts the time to live of a record, or removes it with null. Value and revision stay.</summary>
    /// <returns>Whether the record exists.</returns>
    public static async Task<bool> ExpireAsync(
        this ILatticeClient client,
        ReadOnlyMemory<byte> key,
        TimeSpan? timeToLive,
        CancellationToken cancellation = default
    )
    {
        var expire = new Command([], [Operation.Expire(key, timeToLive)]);
        return (await client.ExecuteAsync(expire, cancellation).ConfigureAwait(false)).Records[0] is not null;
    }

    /// <inheritdoc cref="ExpireAsync(ILatticeClient, ReadOnlyMemory{byte}, TimeSpan?, CancellationToken)"/>
    public static Task<bool> ExpireAsync(
        this ILatticeClient client,
        string key,
        TimeSpan? timeToLive,
        CancellationToken cancellation = default
    ) => client.ExpireAsync(Bytes(key), timeToLive, cancellation);

    /// <summary>Deletes a record if it is in the expected state. Returns whether a record was deleted.</summary>
    public static async Task<bool> DeleteAsync(
        this ILatticeClient client,
        ReadOnlyMemory<byte> key,
        Expected expected,
        CancellationToken cancellation = default
    )
    {
        var delete = new Command([expected.Of(key)], [Operation.Delete(key)]);
        return await client.ExecuteAsync(delete, cancellation).ConfigureAwait(false) is { Status: CommandStatus.Done, Records: [not null] };
    }

    /// <inheritdoc cref="DeleteAsync(ILatticeClient, ReadOnlyMemory{byte}, Expected, CancellationToken)"/>
    public static Task<bool> DeleteAsync(
        this ILatticeClient client,
        string key,
        Expected expected,
        CancellationToken cancellation = default
    ) => client.DeleteAsync(Bytes(key), expected, cancellation);

    /// <summary>Begins to describe a transaction. Nothing is sent before <see cref="LatticeTransaction.CommitAsync"/>.</summary>
    public static LatticeTransaction Transaction(this ILatticeClient client) => new(client);

    /// <summary>Returns a view of the keys that begin with a prefix. It adds the prefix to requests and removes it from results.</summary>
    /// <exception cref="ArgumentException">The prefix has an empty or unclosed tag, which would disable the tags of the keys.</exception>
    public static ILatticeClient WithPrefix(this ILatticeClient client, string prefix)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        return prefix.IndexOf('{', StringComparison.Ordinal) is >= 0 and int open && prefix.IndexOf('}', open) <= open + 1
            ? throw new ArgumentException("The prefix has an empty or unclosed tag. Remove the brace, or write {name}.", nameof(prefix))
            : new PrefixedClient(client, Bytes(prefix));
    }

    /// <summary>The value of a counter after an increment that succeeded.</summary>
    internal static long Sum(LatticeRecord? before, long delta) =>
        before is null ? delta
        : CounterValue.TryParse(before.Value.Span, out long number) ? number + delta
        : throw new LatticeException("The counter was changed, but the answer has no number. Read the record.");

    internal static ReadOnlyMemory<byte> Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
