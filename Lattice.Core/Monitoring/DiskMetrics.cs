using System.Diagnostics.Metrics;
using Lattice.Core.Groups;

namespace Lattice.Core.Monitoring;

/// <summary>Metrics of the data directory's volume.</summary>
public static class DiskMetrics
{
    public static void AddTo(Meter meter, Func<VolumeSpace> space, Func<bool> refusesWrites)
    {
        meter.CreateObservableGauge(
            "lattice_disk_used_ratio",
            () => space().UsedRatio,
            description: "Used share of the volume of the data directory, as df shows it."
        );
        meter.CreateObservableGauge(
            "lattice_disk_free_bytes",
            () => space().FreeBytes,
            description: "Free space on the volume of the data directory."
        );
        meter.CreateObservableGauge(
            "lattice_disk_writes_refused",
            () => refusesWrites() ? 1 : 0,
            description: "1: this node rejects writes, since less than [storage] reserve_mb is free "
                + "or a write to the disk failed for lack of space."
        );
    }
}
