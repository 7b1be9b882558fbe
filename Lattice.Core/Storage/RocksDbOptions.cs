using System.Globalization;

namespace Lattice.Core.Storage;

/// <summary>Resource limits of a node's state engine. Immutable.</summary>
public sealed record RocksDbOptions
{
    /// <summary>Size of a memtable. Each compaction of level 0 rewrites the next level, so larger flushes need less compaction.</summary>
    public long MemtableBytes { get; init; } = 64 << 20;

    /// <summary>Maximum number of memtables, including those being flushed. If all are full, writers wait.</summary>
    internal int Memtables { get; init; } = 2;

    /// <summary>Size of the block cache at least. Indexes and filters need further memory, about 20 MB for 10 million records.</summary>
    public long BlockCacheBytes { get; init; } = 32 << 20;

    /// <summary>The block cache grows into what .NET's heap and RocksDB's memtables, indexes and filters leave of this.</summary>
    public long SharedBytes { get; init; }

    public int MaxOpenFiles { get; init; } = 256;

    /// <summary>Number of threads for flushes and compaction.</summary>
    internal int BackgroundThreads { get; init; } = Math.Clamp(Environment.ProcessorCount / 2, 2, 8);

    /// <summary>
    /// Size from which a value is stored in a blob file. RocksDB hides that from readers, so every release can open such a state.
    /// </summary>
    internal const int BlobValueBytes = 4 << 10;

    /// <summary>Files that RocksDB tries to limit one compaction to on a volume that is nearly full.</summary>
    internal const long SmallCompactionBytes = 64 << 20;

    /// <summary>
    /// Name of the option for the blob cutoff: the share of the blob files, the oldest ones, that is rewritten when most of it is
    /// garbage.
    /// </summary>
    internal const string BlobCutoffOption = "blob_garbage_collection_age_cutoff";

    internal const double SmallestBlobCutoff = 0.05;

    /// <summary>Size from which RocksDB begins a new manifest.</summary>
    internal const int ManifestBytes = 4 << 20;

    /// <summary>
    /// A file with this share of deletions is compacted at once. Otherwise deleted records would keep their space, and count in the size of
    /// their group, until further writes cause a compaction. Short-lived records can reach the share too, and cause more compaction.
    /// </summary>
    internal const double CompactedDeletionRatio = 0.75;

    /// <summary>All options in the format of RocksDB.</summary>
    internal string Text =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"""
            create_if_missing=true;
            write_buffer_size={MemtableBytes};
            max_write_buffer_number={Memtables};
            memtable_whole_key_filtering=true;
            memtable_prefix_bloom_size_ratio=0.02;
            max_open_files={MaxOpenFiles};
            max_file_opening_threads=1;
            max_background_jobs={BackgroundThreads};
            {string.Concat(CompactionSizes(isSpaceScarce: false).Select(option => $"{option.Name}={option.Value};"))}
            bytes_per_sync={1 << 20};
            enable_write_thread_adaptive_yield=false;
            compression=kLZ4Compression;
            block_based_table_factory={Table};
            {BlobFiles}
            {Bookkeeping}
            """
        );

    /// <summary>
    /// A compaction deletes its files only when it has written the new ones. After one has filled the volume, RocksDB refuses all that are
    /// larger than the free space, even those that would drop every row. So they get smaller in time, although that costs more writes.
    /// </summary>
    internal static (string Name, long Value)[] CompactionSizes(bool isSpaceScarce) =>
        [
            ("max_compaction_bytes", isSpaceScarce ? SmallCompactionBytes : 256 << 20),
            ("max_bytes_for_level_base", isSpaceScarce ? 32 << 20 : 256 << 20),
            ("target_file_size_base", isSpaceScarce ? 16 << 20 : 64 << 20),
            ("level0_file_num_compaction_trigger", isSpaceScarce ? 1 : 4),
        ];

    /// <summary>
    /// Returns the blob cutoff until the next flush. It grows while more than half of all values on disk are garbage: RocksDB
    /// rewrites nothing if the files of one flush or compaction exceed this share, which is the case as long as there are few
    /// files. Otherwise it shrinks, since every compaction also moves the live values in that share.
    /// </summary>
    internal static double NextBlobCutoff(double cutoff, long bytes, long garbage) =>
        garbage > bytes / 2 ? Math.Min(1, cutoff * 2) : Math.Max(SmallestBlobCutoff, cutoff / 2);

    // Indexes and filters are outside of the cache: every read needs them, and looking for them in the cache takes as long as the rest of
    // the read. Index entries between two restart points are delta-encoded, so more of the index fits into the CPU cache.
    // The format is pinned: the previous release has to read the files after a rollback, also if RocksDB's default changes.
    private static string Table =>
        string.Create(
            CultureInfo.InvariantCulture,
            $$"""
            {
            format_version=7;
            block_size={{4 << 10}};
            block_restart_interval=4;
            index_block_restart_interval=8;
            filter_policy=bloomfilter:10:false;
            cache_index_and_filter_blocks=false;
            }
            """
        );

    // Of values in blob files, compaction moves only the keys. The oldest blob files are rewritten when
    // half of their content is garbage. RocksDbEngine adapts the share of files that counts as oldest.
    private static string BlobFiles =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"""
            enable_blob_files=true;
            min_blob_size={StateRecord.HeaderSize + BlobValueBytes};
            blob_compression_type=kLZ4Compression;
            enable_blob_garbage_collection=true;
            {BlobCutoffOption}={SmallestBlobCutoff};
            blob_garbage_collection_force_threshold=0.5;
            """
        );

    // Only an explicit flush makes writes durable: a node that stops because of an error should not write any more.
    private static string Bookkeeping =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"""
            avoid_flush_during_shutdown=true;
            skip_stats_update_on_db_open=true;
            stats_dump_period_sec=0;
            max_manifest_file_size={ManifestBytes};
            info_log_level=ERROR_LEVEL;
            keep_log_file_num=2;
            max_log_file_size={1 << 20};
            """
        );
}
