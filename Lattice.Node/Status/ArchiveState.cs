using System.Diagnostics.Metrics;
using System.Globalization;
using Lattice.Archive.Format;
using Lattice.Core.Hosting;
using Lattice.Core.Telemetry;
using Lattice.Node.Hosting;

namespace Lattice.Node.Status;

/// <summary>What this node knows about the archive, from its own archiver or from that of another node. Thread-safe.</summary>
internal sealed class ArchiveState
{
    // Not empty, so that no other node takes this one for a node without encryption.
    private static readonly string[] UnreadableKeys = ["unreadable"];

    // A new snapshot repairs the archive within seconds. But earlier moments are gone, which an operator has to learn.
    private static readonly TimeSpan LossIsShownFor = TimeSpan.FromDays(1);

    private readonly ArchivePolicy? _policy;
    private readonly Func<ArchiveKeys> _loadKeys;
    private readonly TimeProvider _time;
    private ulong _newestMs;
    private ulong _verifiedMs;
    private int _seenTimeline;
    private volatile string? _failure;
    private volatile string? _probeFailure;
    private volatile Loss? _loss;
    private volatile string[] _keyIds = [];

    public ArchiveState(NodeInfo node, ReplicaHost host, LatticeMeter meter, TimeProvider time)
    {
        (_policy, _time) = (node.Archive, time);
        _loadKeys = node.Archive?.LoadKeys ?? (() => ArchiveKeys.Load(node.Settings.Archive.KeyFile));
        ReadKeys();
        meter.CreateObservableGauge(
            "lattice_archive_age_seconds",
            () => AgeOf(NewestMs),
            description: "Age of the newest moment that the archive can restore, or else the uptime. Absent without an archive."
        );
        meter.CreateObservableGauge(
            "lattice_archive_verification_age_seconds",
            () => AgeOf(VerifiedMs),
            description: "Time since the last 'lattice archive verify' that the node knows, or else the uptime. Absent without an archive."
        );
        meter.CreateObservableGauge(
            "lattice_archive_failing",
            () => IfConfigured(Failures is null ? 0 : 1),
            description: "1 while this node reports a failure of the archive in 'lattice status'. Absent without an archive."
        );

        // What has never happened is as old as the process, so that an alert fires for it too.
        Measurement<double>[] AgeOf(ulong ms) =>
            IfConfigured(Math.Max(0, ((double)host.CalendarMs - (ms > 0 ? ms : Moment.Of(node.StartedAt))) / 1000));

        Measurement<double>[] IfConfigured(double value) => _policy is null ? [] : [new(value)];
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

    /// <summary>The cluster's timeline when this process last found it in the target; 0: it never has.</summary>
    public int SeenTimeline
    {
        get => Volatile.Read(ref _seenTimeline);
        set => Volatile.Write(ref _seenTimeline, value);
    }

    /// <summary>What keeps the archiver of this node from its work, with the remedy; null if nothing does.</summary>
    public string? Failure
    {
        get => _failure;
        set => _failure = value;
    }

    /// <summary>Why this node could not continue the archive that another node writes; null if it could.</summary>
    public string? ProbeFailure
    {
        get => _probeFailure;
        set => _probeFailure = value;
    }

    /// <summary>Why this node cannot read the cluster's archive; null if it can.</summary>
    public string? OwnWatchFailure { get; set; }

    /// <summary>Why it cannot read that of the other site; null if it can.</summary>
    public string? SourceWatchFailure { get; set; }

    /// <summary>Why its archiver would not notice the request of a standby; null if it would.</summary>
    public string? RequestFailure { get; set; }

    /// <summary>Whether <c>[standby] source</c> has the archive of another cluster than the one that this node serves.</summary>
    public bool HasForeignSource { get; set; }

    /// <summary>Says that the site of <c>[standby] source</c> serves this cluster too; null if it does not.</summary>
    public string? SecondPrimary { get; set; }

    /// <inheritdoc cref="NodeStatus.ArchiveFailure"/>
    public string? Failures
    {
        get
        {
            string? loss = _loss is { } last && _time.GetElapsedTime(last.NoticedAt) < LossIsShownFor ? last.Text : null;
            string[] all =
            [
                .. ((string?[])[Failure ?? RequestFailure, OwnWatchFailure ?? ProbeFailure, SourceWatchFailure, loss]).OfType<string>(),
            ];
            return all.Length == 0 ? null : string.Join(' ', all);
        }
    }

    /// <inheritdoc cref="NodeStatus.ArchiveKeyIds"/>
    public IReadOnlyList<string> KeyIds => _keyIds;

    public void NoteLoss(string text) => _loss = new Loss(text, _time.GetTimestamp());

    /// <summary>Updates <see cref="KeyIds"/> from the key file.</summary>
    public void ReadKeys()
    {
        try
        {
            _keyIds = Array.ConvertAll(_loadKeys().Ids, id => id.ToString("x16", CultureInfo.InvariantCulture));
        }
        catch (IOException)
        {
            // The archiver or the probe reports the cause.
            _keyIds = UnreadableKeys;
        }
    }

    public NodeStatus AddTo(NodeStatus status)
    {
        if (_policy is null)
        {
            // A key without a target encrypts the backups. No archiver or probe reads it then.
            ReadKeys();
            return status with { ArchiveKeyIds = _keyIds };
        }

        return status with
        {
            ArchivedUntilMs = (long)NewestMs,
            ArchiveFailure = Failures,
            ArchiveTarget = _policy.Address,
            ArchiveKeyIds = _keyIds,
            ArchiveKeepDays = (int)_policy.Keep.TotalDays,
        };
    }

    private sealed record Loss(string Text, long NoticedAt);
}
