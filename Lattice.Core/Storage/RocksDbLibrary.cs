using System.Runtime.InteropServices;

namespace Lattice.Core.Storage;

/// <summary>
/// Bindings for the functions of RocksDB's C API (<c>rocksdb/c.h</c>) that Lattice uses. The .NET binding that comes with the
/// native library binds many hundred functions at the first call. That takes a third of a second of each start, during which the
/// cluster may lack one node for a majority.
/// </summary>
internal static unsafe partial class RocksDbLibrary
{
    private const string Name = "rocksdb";

    /// <summary>Address for empty spans, which have none: RocksDB requires one.</summary>
    private static readonly byte* Nowhere = (byte*)NativeMemory.AllocZeroed(1);

    /// <summary>Address of a pinned span for a call.</summary>
    public static byte* AddressOf(byte* start) => start == null ? Nowhere : start;

    /// <summary>Throws the error that a function reported, if any.</summary>
    /// <exception cref="RocksDbException">The function reported an error.</exception>
    public static void Check(byte* error)
    {
        if (error != null)
        {
            string message = Marshal.PtrToStringUTF8((nint)error)!;
            Free(error);
            throw new RocksDbException(message);
        }
    }

    [LibraryImport(Name, EntryPoint = "rocksdb_free")]
    public static partial void Free(void* memory);

    [LibraryImport(Name, EntryPoint = "rocksdb_options_create")]
    public static partial nint CreateOptions();

    [LibraryImport(Name, EntryPoint = "rocksdb_get_options_from_string", StringMarshalling = StringMarshalling.Utf8)]
    public static partial void ReadOptions(nint defaults, string text, nint options, out byte* error);

    [LibraryImport(Name, EntryPoint = "rocksdb_options_add_compact_on_deletion_collector_factory_del_ratio")]
    public static partial void CompactOnDeletion(nint options, nuint windowSize, nuint deletionsInWindow, double ratio);

    [LibraryImport(Name, EntryPoint = "rocksdb_options_destroy")]
    public static partial void DestroyOptions(nint options);

    [LibraryImport(Name, EntryPoint = "rocksdb_cache_create_lru")]
    public static partial nint CreateCache(nuint capacity);

    [LibraryImport(Name, EntryPoint = "rocksdb_cache_set_capacity")]
    public static partial void SetCacheCapacity(nint cache, nuint capacity);

    [LibraryImport(Name, EntryPoint = "rocksdb_cache_destroy")]
    public static partial void DestroyCache(nint cache);

    [LibraryImport(Name, EntryPoint = "rocksdb_block_based_options_create")]
    public static partial nint CreateTableOptions();

    [LibraryImport(Name, EntryPoint = "rocksdb_block_based_options_set_block_cache")]
    public static partial void SetBlockCache(nint tableOptions, nint cache);

    [LibraryImport(Name, EntryPoint = "rocksdb_options_set_block_based_table_factory")]
    public static partial void SetTableOptions(nint options, nint tableOptions);

    [LibraryImport(Name, EntryPoint = "rocksdb_block_based_options_destroy")]
    public static partial void DestroyTableOptions(nint tableOptions);

    [LibraryImport(Name, EntryPoint = "rocksdb_open", StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint Open(nint options, string path, out byte* error);

    [LibraryImport(Name, EntryPoint = "rocksdb_close")]
    public static partial void Close(nint db);

    [LibraryImport(Name, EntryPoint = "rocksdb_set_options", StringMarshalling = StringMarshalling.Utf8)]
    public static partial void SetOptions(nint db, int count, string[] keys, string[] values, out byte* error);

    [LibraryImport(Name, EntryPoint = "rocksdb_set_db_options", StringMarshalling = StringMarshalling.Utf8)]
    public static partial void SetDatabaseOptions(nint db, int count, string[] keys, string[] values, out byte* error);

    [LibraryImport(Name, EntryPoint = "rocksdb_property_value", StringMarshalling = StringMarshalling.Utf8)]
    public static partial byte* Property(nint db, string name);

    [LibraryImport(Name, EntryPoint = "rocksdb_get_latest_sequence_number")]
    public static partial long LatestSequence(nint db);

    [LibraryImport(Name, EntryPoint = "rocksdb_compactoptions_create")]
    public static partial nint CreateCompactOptions();

    [LibraryImport(Name, EntryPoint = "rocksdb_compactoptions_set_bottommost_level_compaction")]
    public static partial void CompactLastLevel(nint options, byte mode);

    [LibraryImport(Name, EntryPoint = "rocksdb_compactoptions_set_blob_garbage_collection_policy")]
    public static partial void SetBlobPolicy(nint options, int policy);

    [LibraryImport(Name, EntryPoint = "rocksdb_compactoptions_set_blob_garbage_collection_age_cutoff")]
    public static partial void SetBlobCutoff(nint options, double cutoff);

    [LibraryImport(Name, EntryPoint = "rocksdb_compactoptions_destroy")]
    public static partial void DestroyCompactOptions(nint options);

    [LibraryImport(Name, EntryPoint = "rocksdb_compact_range_opt")]
    public static partial void CompactRange(nint db, nint options, byte[] from, nuint fromLength, byte[] to, nuint toLength);

    [LibraryImport(Name, EntryPoint = "rocksdb_disable_manual_compaction")]
    public static partial void DisableManualCompaction(nint db);

    [LibraryImport(Name, EntryPoint = "rocksdb_size_approximation_options_create")]
    public static partial nint CreateSizeOptions();

    [LibraryImport(Name, EntryPoint = "rocksdb_size_approximation_options_set_include_memtables")]
    public static partial void IncludeMemTables(nint options, byte include);

    [LibraryImport(Name, EntryPoint = "rocksdb_size_approximation_options_destroy")]
    public static partial void DestroySizeOptions(nint options);

    [LibraryImport(Name, EntryPoint = "rocksdb_approximate_sizes_with_options")]
    public static partial void ApproximateSizes(
        nint db,
        nint options,
        int ranges,
        byte** from,
        nuint* fromLength,
        byte** to,
        nuint* toLength,
        out ulong size,
        out byte* error
    );

    [LibraryImport(Name, EntryPoint = "rocksdb_flushoptions_create")]
    public static partial nint CreateFlushOptions();

    [LibraryImport(Name, EntryPoint = "rocksdb_flushoptions_set_allow_write_stall")]
    public static partial void AllowWriteStall(nint options, byte allow);

    [LibraryImport(Name, EntryPoint = "rocksdb_flushoptions_destroy")]
    public static partial void DestroyFlushOptions(nint options);

    [LibraryImport(Name, EntryPoint = "rocksdb_flush")]
    public static partial void Flush(nint db, nint options, out byte* error);

    [LibraryImport(Name, EntryPoint = "rocksdb_writeoptions_create")]
    public static partial nint CreateWriteOptions();

    [LibraryImport(Name, EntryPoint = "rocksdb_writeoptions_disable_WAL")]
    public static partial void DisableWal(nint options, int disable);

    [LibraryImport(Name, EntryPoint = "rocksdb_writeoptions_destroy")]
    public static partial void DestroyWriteOptions(nint options);

    [LibraryImport(Name, EntryPoint = "rocksdb_write")]
    public static partial void Write(nint db, nint options, nint batch, out byte* error);

    [LibraryImport(Name, EntryPoint = "rocksdb_writebatch_create")]
    public static partial nint CreateBatch();

    [LibraryImport(Name, EntryPoint = "rocksdb_writebatch_destroy")]
    public static partial void DestroyBatch(nint batch);

    [LibraryImport(Name, EntryPoint = "rocksdb_writebatch_clear")]
    public static partial void ClearBatch(nint batch);

    [LibraryImport(Name, EntryPoint = "rocksdb_writebatch_put")]
    public static partial void Put(nint batch, byte* key, nuint keyLength, byte* value, nuint valueLength);

    [LibraryImport(Name, EntryPoint = "rocksdb_writebatch_delete")]
    public static partial void Delete(nint batch, byte* key, nuint length);

    [LibraryImport(Name, EntryPoint = "rocksdb_writebatch_delete_range")]
    public static partial void DeleteRange(nint batch, byte* from, nuint fromLength, byte* to, nuint toLength);

    [LibraryImport(Name, EntryPoint = "rocksdb_create_snapshot")]
    public static partial nint CreateSnapshot(nint db);

    [LibraryImport(Name, EntryPoint = "rocksdb_release_snapshot")]
    public static partial void ReleaseSnapshot(nint db, nint snapshot);

    [LibraryImport(Name, EntryPoint = "rocksdb_readoptions_create")]
    public static partial nint CreateReadOptions();

    [LibraryImport(Name, EntryPoint = "rocksdb_readoptions_set_snapshot")]
    public static partial void SetSnapshot(nint options, nint snapshot);

    [LibraryImport(Name, EntryPoint = "rocksdb_readoptions_set_fill_cache")]
    public static partial void SetFillCache(nint options, byte fill);

    [LibraryImport(Name, EntryPoint = "rocksdb_readoptions_set_iterate_upper_bound")]
    public static partial void SetUpperBound(nint options, byte* key, nuint length);

    [LibraryImport(Name, EntryPoint = "rocksdb_readoptions_set_allow_unprepared_value")]
    public static partial void AllowUnpreparedValue(nint options, byte allow);

    [LibraryImport(Name, EntryPoint = "rocksdb_readoptions_set_max_skippable_internal_keys")]
    public static partial void SetMaxSkippedKeys(nint options, ulong keys);

    [LibraryImport(Name, EntryPoint = "rocksdb_readoptions_destroy")]
    public static partial void DestroyReadOptions(nint options);

    [LibraryImport(Name, EntryPoint = "rocksdb_get_pinned")]
    public static partial nint GetPinned(nint db, nint options, byte* key, nuint length, out byte* error);

    [LibraryImport(Name, EntryPoint = "rocksdb_multi_get")]
    public static partial void MultiGet(
        nint db,
        nint options,
        nuint count,
        byte** keys,
        nuint* keyLengths,
        byte** values,
        nuint* valueLengths,
        byte** errors
    );

    [LibraryImport(Name, EntryPoint = "rocksdb_pinnableslice_value")]
    public static partial byte* PinnedValue(nint pinned, out nuint length);

    [LibraryImport(Name, EntryPoint = "rocksdb_pinnableslice_destroy")]
    public static partial void DestroyPinned(nint pinned);

    [LibraryImport(Name, EntryPoint = "rocksdb_create_iterator")]
    public static partial nint CreateIterator(nint db, nint options);

    [LibraryImport(Name, EntryPoint = "rocksdb_iter_destroy")]
    public static partial void DestroyIterator(nint iterator);

    [LibraryImport(Name, EntryPoint = "rocksdb_iter_seek")]
    public static partial void Seek(nint iterator, byte* key, nuint length);

    [LibraryImport(Name, EntryPoint = "rocksdb_iter_next")]
    public static partial void Next(nint iterator);

    [LibraryImport(Name, EntryPoint = "rocksdb_iter_valid")]
    public static partial byte IsValid(nint iterator);

    [LibraryImport(Name, EntryPoint = "rocksdb_iter_key")]
    public static partial byte* Key(nint iterator, out nuint length);

    [LibraryImport(Name, EntryPoint = "rocksdb_iter_value")]
    public static partial byte* Value(nint iterator, out nuint length);

    [LibraryImport(Name, EntryPoint = "rocksdb_iter_get_error")]
    public static partial void IteratorError(nint iterator, out byte* error);
}

/// <summary>An error with the text of RocksDB.</summary>
internal sealed class RocksDbException(string message) : Exception(message);
