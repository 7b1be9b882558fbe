namespace Lattice.Core.Storage;

/// <summary>RocksDB's cache of blocks, whose size follows the memory that the rest of the process leaves. Not thread-safe.</summary>
internal sealed class RocksDbBlockCache(RocksDbOptions limits) : IDisposable
{
    private readonly nint _cache = RocksDbLibrary.CreateCache((nuint)limits.BlockCacheBytes);

    /// <summary>Makes a database with these options use the cache.</summary>
    public void AddTo(nint options)
    {
        nint table = RocksDbLibrary.CreateTableOptions();
        RocksDbLibrary.SetBlockCache(table, _cache);
        RocksDbLibrary.SetTableOptions(options, table);
        RocksDbLibrary.DestroyTableOptions(table);
    }

    /// <param name="otherBytes">Memory that the others use of <see cref="RocksDbOptions.SharedBytes"/>.</param>
    public void Adapt(long otherBytes) =>
        RocksDbLibrary.SetCacheCapacity(_cache, (nuint)Math.Max(limits.BlockCacheBytes, limits.SharedBytes - otherBytes));

    /// <summary>A database that is still open keeps the cache.</summary>
    public void Dispose() => RocksDbLibrary.DestroyCache(_cache);
}
