using System.Buffers.Binary;
using Microsoft.Extensions.Caching.Distributed;

namespace Lattice.AspNetCore;

/// <summary>The header of a cache entry: a version byte and two little-endian numbers.</summary>
/// <param name="SlidingMs">Sliding expiration; 0: none.</param>
/// <param name="DeadlineMs">Absolute expiration in milliseconds since 1970, by the application's clock; 0: none.</param>
internal readonly record struct CacheExpiry(long SlidingMs, long DeadlineMs)
{
    public const int Size = 1 + (2 * sizeof(long));

    private const byte Version = 1;

    public static CacheExpiry Of(DistributedCacheEntryOptions options, DateTimeOffset now)
    {
        TimeSpan? life = options.AbsoluteExpirationRelativeToNow ?? (options.AbsoluteExpiration - now);
        return life <= TimeSpan.Zero
            ? throw new ArgumentOutOfRangeException(nameof(options), options.AbsoluteExpiration, "The expiration must be in the future.")
            : new CacheExpiry(
                Milliseconds(options.SlidingExpiration),
                life is null ? 0 : now.ToUnixTimeMilliseconds() + Milliseconds(life)
            );
    }

    /// <summary>Returns null if the value is no cache entry.</summary>
    public static CacheExpiry? Read(ReadOnlySpan<byte> entry) =>
        entry is [Version, ..] && entry.Length >= Size
            ? new CacheExpiry(BinaryPrimitives.ReadInt64LittleEndian(entry[1..]), BinaryPrimitives.ReadInt64LittleEndian(entry[9..]))
            : null;

    public void WriteTo(Span<byte> entry)
    {
        entry[0] = Version;
        BinaryPrimitives.WriteInt64LittleEndian(entry[1..], SlidingMs);
        BinaryPrimitives.WriteInt64LittleEndian(entry[9..], DeadlineMs);
    }

    /// <summary>The time to live of an entry that is written or used now; null if it never expires.</summary>
    public TimeSpan? TimeToLive(DateTimeOffset now)
    {
        long untilDeadline = DeadlineMs == 0 ? long.MaxValue : DeadlineMs - now.ToUnixTimeMilliseconds();
        long ms = SlidingMs == 0 ? untilDeadline : Math.Min(SlidingMs, untilDeadline);
        return ms >= Milliseconds(TimeSpan.MaxValue) ? null : TimeSpan.FromMilliseconds(Math.Max(1, ms));
    }

    private static long Milliseconds(TimeSpan? time) => time is { } set ? Math.Max(1, set.Ticks / TimeSpan.TicksPerMillisecond) : 0;
}
