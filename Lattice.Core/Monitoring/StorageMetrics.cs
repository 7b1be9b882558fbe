using System.Diagnostics.Metrics;
using Lattice.Core.Maintenance;
using Lattice.Core.Storage;

namespace Lattice.Core.Monitoring;

/// <summary>Observable metrics of a node's log, state, snapshots and scrub.</summary>
internal static class StorageMetrics
{
    public static void AddTo(Meter meter, Func<StorageParts> parts, TimeProvider time)
    {
        meter.CreateObservableGauge("lattice_log_segments", () => parts().Core.Log.SegmentCount, "{file}", "Segment files of the log.");
        meter.CreateObservableGauge(
            "lattice_log_bytes",
            () => parts().Core.Replicas.Sum(r => r.Status.LogBytes),
            "By",
            "Size of all entries in the log."
        );
        meter.CreateObservableCounter(
            "lattice_frames_dropped_total",
            () => parts().Core.DroppedFrames,
            "{frame}",
            "Frames from peers dropped because of a wrong checksum or an unknown version."
        );

        meter.CreateObservableGauge(
            "lattice_snapshot_age_seconds",
            () => parts().Snapshots.Latest is { } s ? [new((time.GetUtcNow() - s.At).TotalSeconds)] : Array.Empty<Measurement<double>>(),
            "s",
            "Age of the newest snapshot file. Absent if there is none."
        );
        meter.CreateObservableGauge(
            "lattice_snapshot_bytes",
            () => parts().Snapshots.Latest?.Bytes ?? 0,
            "By",
            "Size of the newest snapshot file."
        );
        meter.CreateObservableGauge(
            "lattice_snapshot_duration_seconds",
            () => parts().Snapshots.Latest?.Took.TotalSeconds ?? 0,
            "s",
            "Time to write the newest snapshot file. 0 if it was written before the node started."
        );
        meter.CreateObservableCounter("lattice_snapshots_total", () => parts().Snapshots.Written, "{file}", "Snapshot files written.");

        meter.CreateObservableGauge(
            "lattice_scrub_running",
            () => parts().Scrub.Status.IsRunning ? 1 : 0,
            null,
            "1: a scrub round is in progress."
        );
        meter.CreateObservableGauge(
            "lattice_scrub_progress_ratio",
            () => parts().Scrub.Status is { Parts: > 0 } s ? (double)s.PartsDone / s.Parts : 0,
            "1",
            "Completed share of the current scrub round, or of the last one."
        );
        meter.CreateObservableGauge(
            "lattice_scrub_read_bytes",
            () => parts().Scrub.Status.Bytes,
            "By",
            "Bytes read in the current scrub round, or in the last one."
        );
        meter.CreateObservableCounter(
            "lattice_scrub_rounds_total",
            () => parts().Scrub.Status.Completed,
            "{round}",
            "Completed scrub rounds."
        );

        if (parts().Engine is IEngineStatistics)
        {
            Engine(meter, () => (IEngineStatistics)parts().Engine);
        }
    }

    private static void Engine(Meter meter, Func<IEngineStatistics> engine)
    {
        Gauge("lattice_rocksdb_keys", "{key}", "Estimated number of rows.", "rocksdb.estimate-num-keys");
        Gauge(
            "lattice_rocksdb_table_bytes",
            "By",
            "Size of the SST and blob files.",
            "rocksdb.total-sst-files-size",
            "rocksdb.total-blob-file-size"
        );
        Gauge("lattice_rocksdb_memtable_bytes", "By", "Memory used by memtables.", "rocksdb.cur-size-all-mem-tables");
        Gauge("lattice_rocksdb_block_cache_bytes", "By", "Memory used by the block cache.", "rocksdb.block-cache-usage");
        Gauge(
            "lattice_rocksdb_level0_files",
            "{file}",
            "Files in level 0. Many of them slow down reads and writes.",
            "rocksdb.num-files-at-level0"
        );
        Gauge(
            "lattice_rocksdb_pending_compaction_bytes",
            "By",
            "Estimated bytes that compaction has to rewrite.",
            "rocksdb.estimate-pending-compaction-bytes"
        );
        Gauge("lattice_rocksdb_running_compactions", "{job}", "Running compactions.", "rocksdb.num-running-compactions");
        Gauge("lattice_rocksdb_running_flushes", "{job}", "Running memtable flushes.", "rocksdb.num-running-flushes");
        Gauge(
            "lattice_rocksdb_snapshots",
            "{snapshot}",
            "Open RocksDB snapshots: for snapshot files, backups and the scrub.",
            "rocksdb.num-snapshots"
        );
        Gauge(
            "lattice_rocksdb_write_stopped",
            null,
            "1: RocksDB has stopped writes until compaction catches up.",
            "rocksdb.is-write-stopped"
        );

        void Gauge(string name, string? unit, string meaning, params string[] properties) =>
            meter.CreateObservableGauge(name, () => properties.Sum(engine().GetStatistic), unit, meaning);
    }
}
