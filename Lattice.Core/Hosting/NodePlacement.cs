using System.Diagnostics.Metrics;
using Lattice.Core.Consensus;
using Lattice.Core.Groups;
using Lattice.Core.Maintenance;
using Lattice.Core.Replication;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Telemetry;
using Lattice.Core.Threading;

namespace Lattice.Core.Hosting;

/// <summary>The groups that are on this node: their size and load, and the threads that create and delete them. Thread-safe.</summary>
public sealed class NodePlacement : IDisposable
{
    private static readonly TimeSpan SizeInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ReclaimInterval = TimeSpan.FromSeconds(5);

    private readonly NodeCore _core;
    private readonly IStateEngine _engine;
    private readonly SpaceReclaimer _reclaimer;
    private readonly DiskPurge _purge;
    private readonly GroupUsageMeter _usage;
    private readonly DiskTaskThread _updates;
    private readonly DiskTaskThread _compactions;
    private readonly DiskTaskThread _sizes;
    private readonly CancellationTokenSource _stop = new();

    internal NodePlacement(
        NodeCore core,
        ReplicaHostDevices devices,
        string dataDirectory,
        ScrubThread scrub,
        DiskPurge purge,
        Action<Exception> fatal
    )
    {
        _purge = purge;
        _engine = devices.Engine.Value;
        _core = core;
        _reclaimer = new SpaceReclaimer(core, _engine, scrub, new UnfreedBytesFile(devices.Disk, dataDirectory));
        _usage = new GroupUsageMeter(core, _reclaimer, devices.Time);
        _updates = new DiskTaskThread("lattice-placement", fatal);
        _compactions = new DiskTaskThread("lattice-reclaim", fatal);
        _sizes = new DiskTaskThread("lattice-sizes", fatal);
    }

    /// <summary>
    /// Whether requests for a group go to this node's replica. A replica that joins or leaves its group may be far behind, so they go to
    /// another node.
    /// </summary>
    public bool IsLocal(uint group) =>
        (_core.Catalog.NodesOf(group) is var nodes && nodes.IsEmpty && !AvoidsRecoveringReplicas)
        || _core.Find(group)?.Status.Role switch
        {
            RaftRole.Leader => true,
            RaftRole.Follower or RaftRole.PreCandidate or RaftRole.Candidate => nodes.IsEmpty || nodes.Contains(_core.Identity.Node),
            _ => false,
        };

    /// <summary>Whether <see cref="IsLocal"/> also avoids the replicas of groups that are on all nodes, as during a rebuild.</summary>
    internal bool AvoidsRecoveringReplicas { get; set; }

    /// <inheritdoc cref="DiskPurge.Done"/>
    public string? Purged => _purge.Done;

    /// <inheritdoc cref="DiskPurge.Request"/>
    public void RequestPurge(string id) => _purge.Request(id);

    /// <summary>Size and load of this node's replica of a group; zero without one.</summary>
    public GroupUsage UsageOf(uint group) => _usage.Of(group);

    /// <summary>The records under a prefix in a group's local replica, as far as <see cref="CountAsync"/> has counted them.</summary>
    public RecordCount CountOf(uint group, byte[] prefix) => _core.Find(group)?.Loop.State.Usage.Of(prefix) ?? default;

    /// <summary>Makes each replica follow the records under the prefixes, and scan a page of those that it has not counted.</summary>
    /// <param name="prefixes">Distinct prefixes in byte order; the same list as long as they do not change.</param>
    /// <param name="cancellation">Ends the wait for a replica, which may have stopped.</param>
    /// <returns>Whether there was nothing left to count.</returns>
    public async Task<bool> CountAsync(IReadOnlyList<byte[]> prefixes, CancellationToken cancellation)
    {
        Replica[] behind = [.. _core.Replicas.Where(r => r.Group != 0 && !r.Loop.IsClosed && !r.Loop.State.Usage.HasCounted(prefixes))];
        foreach (Replica replica in behind)
        {
            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            replica.Do(
                loop =>
                {
                    loop.State.Usage.Count(prefixes, loop.State.Records);
                    done.SetResult();
                },
                done.SetResult
            );
            await done.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }

        return behind.Length == 0;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _stop.Cancel();
        _updates.Dispose();
        _compactions.Dispose();
        _sizes.Dispose();
        _stop.Dispose();
    }

    internal void Start()
    {
        _compactions.Start(Reclaim, ReclaimInterval);
        _sizes.Start(MeasureSizes, SizeInterval);
        _sizes.Wake();
        _updates.Start(Update);
        Wake();
    }

    /// <summary>Replicas have to be created or deleted.</summary>
    internal void Wake() => _updates.Wake();

    internal static void AddMetrics(Meter meter, Func<NodePlacement> current)
    {
        meter.CreateObservableGauge(
            "lattice_groups",
            () => current()._core.Catalog.Groups.Length,
            "{group}",
            "Data groups of the cluster."
        );
        meter.CreateObservableGauge(
            "lattice_groups_stored",
            () => current()._core.Replicas.Count - 1,
            "{group}",
            "Data groups on this node."
        );
        meter.CreateObservableGauge(
            "lattice_groups_moving",
            () => current().Led().Count(current().IsMoving),
            "{group}",
            "Groups that this node leads and that move to other nodes, or move slots to another group."
        );
        meter.CreateObservableGauge(
            "lattice_balancing_paused",
            () => current()._core.Catalog.IsBalancing ? 0 : 1,
            null,
            "1: groups are not split, merged or balanced automatically."
        );
        meter.CreateObservableGauge(
            "lattice_group_size_bytes",
            () =>
                current()
                    ._core.Replicas.GroupBy(r => GroupLabel.Of(r.Group), r => current().UsageOf(r.Group).Bytes)
                    .Select(g => new Measurement<long>(g.Sum(), g.Key)),
            "By",
            "Estimated size of the group's state on this node's disk."
        );
    }

    private bool Reclaim()
    {
        _purge.Continue(_stop.Token);
        return _reclaimer.Run(_stop.Token);
    }

    private bool MeasureSizes()
    {
        _engine.AdaptToFreeSpace(_core.Space.Latest.FreeBytes);
        _engine.AdaptToFreeMemory();
        _core.Sizes.Refresh();
        return true;
    }

    private bool Update()
    {
        bool isDone = _core.UpdateReplicas();
        _reclaimer.Observe();
        _compactions.Wake();
        return isDone;
    }

    private IEnumerable<ReplicaStatus> Led() => _core.Replicas.Select(r => r.Status).Where(status => status.Role == RaftRole.Leader);

    private bool IsMoving(ReplicaStatus group) =>
        _core.Catalog.NextMove?.From == group.Group
        || (_core.Catalog.NodesOf(group.Group) is { IsEmpty: false } nodes && !group.Configuration.Voters.SetEquals(nodes));
}
