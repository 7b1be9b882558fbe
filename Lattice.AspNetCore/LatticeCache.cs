using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Groups;
using Lattice.Grains.Requests;
using Microsoft.Extensions.Caching.Distributed;

namespace Lattice.AspNetCore;

/// <summary>A distributed cache with one record for each entry: a <see cref="CacheExpiry"/>, then the value.</summary>
internal sealed class LatticeCache(ILatticeClient client, TimeProvider time) : IBufferDistributedCache
{
    // Leaves half of the default limit to the prefix.
    private const int LongestPlainKey = 512;

    public byte[]? Get(string key) => Wait(() => GetAsync(key));

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        (await UseAsync(key, token).ConfigureAwait(false))?.ToArray();

    public bool TryGet(string key, IBufferWriter<byte> destination) =>
        TryWrite(Wait(() => UseAsync(key, CancellationToken.None)), destination);

    public async ValueTask<bool> TryGetAsync(string key, IBufferWriter<byte> destination, CancellationToken token = default) =>
        TryWrite(await UseAsync(key, token).ConfigureAwait(false), destination);

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => Wait(() => SetAsync(key, value, options));

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        SetAsync(key, new ReadOnlySequence<byte>(value), options, token).AsTask();

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) =>
        Wait(() => SetAsync(key, value, options).AsTask());

    public ValueTask SetAsync(
        string key,
        ReadOnlySequence<byte> value,
        DistributedCacheEntryOptions options,
        CancellationToken token = default
    )
    {
        DateTimeOffset now = time.GetUtcNow();
        var expiry = CacheExpiry.Of(options, now);

        // Not pooled: a cancelled write may still be sent.
        byte[] entry = new byte[CacheExpiry.Size + value.Length];
        expiry.WriteTo(entry);
        value.CopyTo(entry.AsSpan(CacheExpiry.Size));
        return new ValueTask(client.PutAsync(KeyOf(key), entry, expiry.TimeToLive(now), token));
    }

    public void Refresh(string key) => Wait(() => RefreshAsync(key));

    public Task RefreshAsync(string key, CancellationToken token = default) => UseAsync(key, token);

    public void Remove(string key) => Wait(() => RemoveAsync(key));

    public Task RemoveAsync(string key, CancellationToken token = default) => client.DeleteAsync(KeyOf(key), token);

    // ASP.NET calls the synchronous methods on the thread pool. Their replies must not wait for one of its threads.
    private static T Wait<T>(Func<Task<T>> call) => UrgentCalls.Start(call).GetAwaiter().GetResult();

    private static void Wait(Func<Task> call) => UrgentCalls.Start(call).GetAwaiter().GetResult();

    private static bool TryWrite(ReadOnlyMemory<byte>? value, IBufferWriter<byte> destination)
    {
        destination.Write(value.GetValueOrDefault().Span);
        return value is not null;
    }

    // UTF-8 has no byte 0xFF, so a hashed key equals no plain one.
    private static byte[] KeyOf(string key)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(key);
        return bytes.Length is > 0 and <= LongestPlainKey ? bytes : [0xFF, .. SHA256.HashData(bytes)];
    }

    private async Task<ReadOnlyMemory<byte>?> UseAsync(string key, CancellationToken token)
    {
        byte[] stored = KeyOf(key);
        LatticeRecord? record = await client.GetAsync(stored, cancellation: token).ConfigureAwait(false);
        if (record is null || CacheExpiry.Read(record.Value.Span) is not { } expiry)
        {
            return null;
        }

        if (expiry.SlidingMs > 0)
        {
            // The condition protects the expiry of an entry that has replaced this one.
            Operation slide = Operation.Expire(stored, expiry.TimeToLive(time.GetUtcNow()));
            await client.ExecuteAsync(new Command([Condition.HasRevision(stored, record.Revision)], [slide]), token).ConfigureAwait(false);
        }

        return record.Value[CacheExpiry.Size..];
    }
}
