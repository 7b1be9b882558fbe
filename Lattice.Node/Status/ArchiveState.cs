using System.Diagnostics.Metrics;
using Lattice.Archive.Format;
using Lattice.Core.Hosting;
using Lattice.Core.Telemetry;
using Lattice.Node.Hosting;

namespace Lattice.Node.Status;

/// <summary>What this node knows about the archive, from its own archiver or from that of another node. Thread-safe.</summary>
internal sealed class ArchiveState
{
    private readonly bool _isConfigured;
    private ulong _newestMs;
    private ulong _verifiedMs;
    private volatile string? _failure;

    public ArchiveState(NodeInfo node, ReplicaHost host, LatticeMeter meter)
    {
        _isConfigured = node.Archive is not null;
        meter.CreateObservableGauge(
            "lattice_archive_age_seconds",
            () => AgeOf(NewestMs),
            description: "Age of the newest moment that the archive can restore. Absent without an archive."
        );
        meter.CreateObservableGauge(
            "lattice_archive_verification_age_seconds",
            () => AgeOf(VerifiedMs),
            description: "Time since the last successful 'lattice archive verify'. Absent without an archive."
        );

        // What has never happened is as old as the process, so that an alert fires for it too.
        Measurement<double>[] AgeOf(ulong ms) =>
            _isConfigured ? [new(Math.Max(0, ((double)host.CalendarMs - (ms > 0 ? ms : Moment.Of(node.StartedAt))) / 1000))] : [];
    }

    /// <summary>The newest moment that can be restored; 0: none is known.</summary>
    public ulong NewestMs
    {
        get => Volatile.Read(ref _newestMs);
        set => Volatile.Write(ref _newestMs, value);
    }

    /// <summary>Time of the last verification; 0: none is known.</summary>
    public ulong VerifiedMs
    {
        get => Volatile.Read(ref _verifiedMs);
        set => Volatile.Write(ref _verifiedMs, value);
    }

    /// <summary>What keeps the archiver of this node from its work, with the remedy; null if nothing does.</summary>
    public string? Failure
    {
        get => _failure;
        set => _failure = value;
    }

    /// <inheritdoc cref="NodeStatus.ArchivedUntilMs"/>
    public long? ForStatus => _isConfigured ? (long)NewestMs : null;
}
