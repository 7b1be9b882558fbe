using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.Groups;
using Lattice.Core.Maintenance;
using Lattice.Core.Monitoring;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.Tracing;

namespace Lattice.Core.Hosting;

/// <summary>What operators have done to a node and, where the group is led here, to the cluster. Any thread.</summary>
public sealed class NodeAdministration
{
    private readonly ReplicaHost _host;
    private readonly NodeCore _core;
    private readonly NodeCoreOptions _options;
    private readonly ReplicaHostDevices _devices;
    private readonly ReplicaHostLog _log;
    private readonly SnapshotFileStore _snapshots;
    private readonly LogCompaction _compaction;
    private readonly ScrubThread _scrub;

    // A snapshot may take hours, and a full volume needs the compaction of its log at once.
    private readonly Lock _snapshotFiles = new();
    private readonly Lock _logFiles = new();
    private volatile bool _isClosed;

    internal NodeAdministration(
        ReplicaHost host,
        StorageParts storage,
        NodeCoreOptions options,
        ReplicaHostDevices devices,
        ReplicaHostLog log,
        LogCompaction compaction
    )
    {
        (_host, _core, _options, _devices, _log) = (host, storage.Core, options, devices, log);
        (_snapshots, _compaction, _scrub) = (storage.Snapshots, compaction, storage.Scrub);
    }

    /// <summary>Asks the leader of a group, if it is here, to transfer leadership to a node.</summary>
    public void TransferLeadership(uint group, int to) => _core.Find(group)?.Do(r => r.TransferLeadership(to));

    /// <summary>Has one node lead all groups from here on, also after restarts. Only where the system group is led.</summary>
    /// <param name="node">The node; 0: the leaders are spread over the nodes again.</param>
    public async Task<OutcomeKind> PreferLeaderAsync(int node)
    {
        byte[]? value = node == 0 ? null : new LeaderPreference { Node = node }.Encode();
        return (await WriteRecordAsync(LeaderPreference.Key, value).ConfigureAwait(false)).Kind;
    }

    /// <summary>Adds a node to the cluster's registry, or removes it. Only where the system group is led; one change at a time.</summary>
    /// <param name="node">The node.</param>
    /// <param name="address">Its address for other nodes, host:port; null: removes the node.</param>
    public async Task<OutcomeKind> RegisterAsync(int node, string? address)
    {
        NodeRegistry known = _core.Records.Registry;
        NodeRegistry changed = known with
        {
            Addresses = address is null ? known.Addresses.Remove(node) : known.Addresses.SetItem(node, address),
        };
        return (await WriteRecordAsync(NodeRegistry.Key, changed.Encode()).ConfigureAwait(false)).Kind;
    }

    /// <summary>
    /// Raises the cluster's feature level as far as the binaries of all members know. Only where the system group is led.
    /// </summary>
    public Task<RaiseOutcome> RaiseLevelAsync()
    {
        var done = new TaskCompletionSource<RaiseOutcome>(TaskCreationOptions.RunContinuationsAsynchronously);
        _core.RaiseLevel(done.SetResult);
        return done.Task;
    }

    /// <summary>Proposes a change of a group's members. Only where the group is led.</summary>
    /// <returns>Whether the proposal was accepted, which does not mean that it is committed.</returns>
    public Task<ProposalStatus> ChangeMembersAsync(uint group, ConfigurationChange change) =>
        _core.CallAsync(group, r => r.Raft.ProposeConfiguration(change, out _), absent: ProposalStatus.NotLeader);

    /// <summary>
    /// The operator decides that a group goes on with this replica and those that answer; see <see cref="RaftNode.ForceRecovery"/>.
    /// </summary>
    public void ForceRecovery(uint group)
    {
        _log.Forced(group);
        _core.Find(group)?.Do(r => r.Raft.ForceRecovery());
    }

    /// <summary>Takes a view of all groups, for a backup.</summary>
    /// <returns>The view; null: a loop did not answer in time.</returns>
    public Task<NodeSnapshot?> TakeSnapshotAsync() => NodeSnapshot.TakeAsync(_core, _options, _devices.Time);

    /// <summary>Writes a snapshot file of all groups into <c>snapshots/</c> and renews <c>latest.snap</c>. Blocks.</summary>
    /// <param name="written">Called with the size of the file as it grows.</param>
    /// <returns>What was written; null: a group did not show its state in time.</returns>
    /// <exception cref="DiskFullException">The volume is full; earlier snapshots are unchanged.</exception>
    /// <exception cref="StateDivergenceException">The state is damaged: pass it to <see cref="ReplicaHost.ReportFatal"/>.</exception>
    public WrittenSnapshot? WriteSnapshot(Action<long> written) =>
        WithFiles(_snapshotFiles, () =>
            _snapshots.Write(_host.LoggedBytes, bytes => written(_isClosed ? throw new OperationCanceledException() : bytes))
        );

    /// <summary>Makes the state durable and drops all of the log but the last entries of each group. Blocks.</summary>
    /// <param name="keep">Minimum number of entries to keep in each group.</param>
    /// <exception cref="DiskFullException">The state could not be made durable; nothing was dropped.</exception>
    public CompactedLog CompactLog(ulong keep) => WithFiles(_logFiles, () => _compaction.Run(keep));

    /// <summary>Starts to read and check everything that the node holds, as fast as possible.</summary>
    /// <returns>The number of completed rounds (<see cref="ScrubStatus.Completed"/>) at which that is done.</returns>
    public long DemandScrub() => _scrub.Demand();

    /// <summary>Injects a fault into this node's replica of a group, to rehearse the procedure for it.</summary>
    /// <returns>What was done; null: there is no such group, or no target for the fault yet.</returns>
    public Task<string?> InjectFaultAsync(FaultKind kind, uint group)
    {
        _log.Drill(kind, group);
        return _core.CallAsync(
            group,
            r => r.Faults.Inject(kind, _devices.Random),
            absent: null,
            interrupted: "injected the fault, which was noticed on the spot"
        );
    }

    /// <summary>Cancels a snapshot, waits for the actions that use the node's files, and rejects later ones.</summary>
    internal void Close()
    {
        _isClosed = true;
        _snapshotFiles.EnterScope().Dispose();
        _logFiles.EnterScope().Dispose();
    }

    private T WithFiles<T>(Lock files, Func<T> action)
    {
        lock (files)
        {
            return _isClosed ? throw new IOException("The node rebuilds itself after a divergence. Try again when it is ready.") : action();
        }
    }

    private Task<Outcome> WriteRecordAsync(string key, byte[]? value) =>
        _host.WriteAsync(0, SystemRecordBatch.Write(Encoding.UTF8.GetBytes(key), value));
}
