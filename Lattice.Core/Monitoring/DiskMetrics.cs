using System.Diagnostics.Metrics;
using Lattice.Core.Groups;
using Lattice.Core.Telemetry;

namespace Lattice.Core.Monitoring;

/// <summary>Metrics of the data directory's volume.</summary>
internal sealed class DiskMetrics : IDisposable
{
    private readonly Meter _meter = new(LatticeMeter.Name);

    public DiskMetrics(Func<VolumeSpace> space, Func<bool> refuses)
    {
        _meter.CreateObservableGauge(
            "lattice_disk_used_ratio",
            () => space().UsedRatio,
            description: "Used share of the volume of the data directory, as df shows it."
        );
        _meter.CreateObservableGauge(
            "lattice_disk_free_bytes",
            () => space().FreeBytes,
            description: "Free space on the volume of the data directory."
        );
        _meter.CreateObservableGauge(
            "lattice_disk_writes_refused",
            () => refuses() ? 1 : 0,
            description: "1: this node rejects writes, since less than [storage] reserve_mb is free "
                + "or a write to the disk failed for lack of space."
        );
    }

    public void Dispose() => _meter.Dispose();
}
