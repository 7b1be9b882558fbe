using System.Globalization;
using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Core.Groups;
using Lattice.Node.Hosting;

namespace Lattice.Node.Standby;

/// <summary>
/// Checks all day what a node of a standby needs for a promotion and after it. The status and the promotion both use only its findings.
/// </summary>
internal sealed class StandbyReadiness
{
    // A promotion repeats the checks, and relies on their last results if that takes longer.
    private static readonly TimeSpan LongestRepetition = TimeSpan.FromSeconds(1);

    private readonly NodeInfo _node;
    private readonly StandbyDevices _devices;
    private readonly StandbyReplica _replica;
    private readonly DiskSpace _space;
    private readonly BackgroundCheck _source;
    private readonly BackgroundCheck? _ownTarget;
    private readonly BackgroundCheck _start;
    private ulong? _checkedCluster;
    private long? _repeatedAt;

    public StandbyReadiness(NodeInfo node, StandbyDevices devices, StandbyReplica replica)
    {
        (_node, _devices, _replica) = (node, devices, replica);
        _space = new DiskSpace(devices.Disk, node.DataDirectory, devices.Options.ReserveBytes);
        (Peers, Primary) = (new StandbyPeers(node, devices), new PrimaryContact(Policy, devices.Time));
        _source = CheckOf(Policy.Source, "source");
        _ownTarget = node.Archive is { } own ? CheckOf(own, "[archive] target") : null;
        _start = new BackgroundCheck(devices.CheckStart, 2 * Policy.Source.LongestPause, Policy.Source.Interval, devices.Time);
    }

    public StandbyPeers Peers { get; }

    public PrimaryContact Primary { get; }

    /// <summary>Any thread.</summary>
    public VolumeSpace Space => _space.Latest;

    /// <summary>Whether the checks that a promotion has begun have yet to end.</summary>
    public bool IsChecking =>
        _repeatedAt is { } at
        && (
            !_start.HasResult
            || (_replica.Follower is not null && !_replica.AreRowsChecked)
            || (_devices.Time.GetElapsedTime(at) < LongestRepetition && (_replica.IsCheckingRows || _ownTarget?.IsRunning == true))
        );

    private StandbyPolicy Policy => _node.Standby!;

    // After a promotion, the node begins a log, and flushes its state.
    private long NeededBytes => Space.ReserveBytes + (2 * _devices.Options.Log.SegmentBytes);

    public async Task ContinueAsync()
    {
        _space.Look();
        if (_checkedCluster != _replica.ClusterId)
        {
            // Only now can the node tell the archive of another cluster.
            _checkedCluster = _replica.ClusterId;
            await (_ownTarget?.ResetAsync() ?? Task.CompletedTask);
        }

        await _start.ContinueAsync();
        await _source.ContinueAsync();
        await (_ownTarget?.ContinueAsync() ?? Task.CompletedTask);
    }

    /// <summary>Begins all checks anew, for a promotion.</summary>
    public async Task RepeatAsync()
    {
        _repeatedAt = _devices.Time.GetTimestamp();
        Peers.Forget();
        await _replica.HurryRowCheckAsync();
        await _start.ResetAsync();
        await (_ownTarget?.StopAsync() ?? Task.CompletedTask);
    }

    public async Task StopAsync()
    {
        await _start.StopAsync();
        await _source.StopAsync();
        await (_ownTarget?.StopAsync() ?? Task.CompletedTask);
    }

    /// <summary>Returns why the node must not take part in a promotion; null if it may.</summary>
    public string? FindObstacle(PromotionOrder? order)
    {
        if (Space.FreeBytes < NeededBytes)
        {
            return $"The volume of {_node.DataDirectory} has {Space.FreeBytes >> 20} MiB free, so node {_node.Node} would take no writes "
                + $"after a promotion. It needs {NeededBytes >> 20} MiB, including [storage] reserve_mb. "
                + "Free space, or enlarge the volume.";
        }

        if (_start.Finding is { } finding)
        {
            return $"Node {_node.Node} would not start after a promotion. {finding}";
        }

        return _replica.Follower is { } follower ? FindObstacleInState(follower, order) : null;
    }

    public string? FindFailedTarget() => _ownTarget?.Finding ?? _source.Finding;

    /// <summary>Returns what else may keep a promotion or the new cluster from working.</summary>
    public StandbyDoubt[] FindDoubts()
    {
        (Concern Concern, string? Text)[] all =
        [
            (Concern.Rows, _replica.AreRowsChecked ? null : $"Node {_node.Node} is still checking its stored rows."),
            (Concern.Start, _start.HasResult ? null : $"Node {_node.Node} is still checking what it needs to start."),
            (Concern.Clock, DescribeClock()),
            (Concern.Peers, DescribePeers()),
            (Concern.OwnTarget, DescribeOwnTarget()),
            (Concern.Source, _source.Finding),
            (Concern.Primary, DescribePrimary()),
        ];
        return [.. all.Where(next => next.Text is not null).Select(next => new StandbyDoubt(next.Concern, next.Text!))];
    }

    private string? FindObstacleInState(Follower follower, PromotionOrder? order)
    {
        if (follower.History is null)
        {
            return "The primary runs a version before 0.6.0, or has not finalized that upgrade, so it would not notice a promotion. "
                + "Upgrade it first.";
        }

        string[] missing = [.. Protection.Decode(follower.State.Protections).Except(_node.Protections)];
        if (missing is not [] && !_node.Settings.Security.AllowsDowngrade)
        {
            return $"The primary requires {string.Join(" and ", missing)} in [security], so node {_node.Node} would not start after a "
                + "promotion. Add that to its configuration, and restart it.";
        }

        return order?.AtMs < follower.ReachedMs
            ? $"Node {_node.Node} has replayed the writes until {Moment.Text(follower.ReachedMs)} already."
            : null;
    }

    private string? DescribeClock() =>
        Primary.ClockErrorMs is not 0 and var errorMs
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"The clock of node {_node.Node} is {Math.Abs(errorMs) / 1000} s {(errorMs > 0 ? "ahead of" : "behind")} the primary's. "
                    + $"After a promotion, records, locks and idempotency keys would expire at wrong times. Correct the wrong clock."
            )
            : null;

    private string? DescribePeers() =>
        Peers.Unreachable is []
            ? null
            : $"Node {_node.Node} does not reach node {string.Join(" and ", Peers.Unreachable)} at its address in [cluster] peers. If "
                + "that node runs this version, check the network, and that both have the same peers, cluster secret and authority.";

    private string? DescribeOwnTarget() =>
        _ownTarget switch
        {
            { HasResult: false } => $"Node {_node.Node} is still checking its [archive] target, {_node.Archive!.Address}.",
            { Finding: { } finding } => $"{finding} After a promotion, the cluster would have no archive, and no way back.",
            _ => null,
        };

    private string? DescribePrimary() =>
        Primary.IsUnheard
            ? $"{Policy.Source.Address} keeps growing, and the primary does not answer there, so it would not notice a promotion. Either "
                + "that is a copy of its archive: set [standby] source to its [archive] target itself. "
                + "Or it runs an earlier version: update it."
        : Primary.IsOverdue || !Primary.HasHadAnswer ? $"Node {_node.Node} waits for an answer of the primary in {Policy.Source.Address}."
        : null;

    private BackgroundCheck CheckOf(ArchivePolicy archive, string setting) =>
        new(stop => Task.Run(() => TestAsync(archive, setting, stop), stop), 2 * archive.LongestPause, archive.Interval, _devices.Time);

    private async Task<string?> TestAsync(ArchivePolicy archive, string setting, CancellationToken stop)
    {
        ulong? cluster = _replica.ClusterId;
        try
        {
            using IArchiveTarget target = archive.OpenTarget();
            var root = new ArchiveRoot(new ObjectStore(target, _devices.Time, stop), archive.LoadKeys);
            await root.TestWritesAsync();
            bool isOfOther =
                archive == _node.Archive
                && cluster is not null
                && (await root.ListAsync(damaged: static _ => { })).Exists(timeline => timeline.Header.ClusterId != cluster);
            return isOfOther ? $"The {setting} of node {_node.Node}, {archive.Address}, has the archive of another cluster." : null;
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            // Whatever the target's SDK throws, the node goes on.
            return $"Node {_node.Node} cannot write to its {setting}, {archive.Address}: {e.Message.TrimEnd('.')}.";
        }
    }
}
