using Lattice.Grains.Access;

namespace Lattice.Grains;

/// <summary>Observes the cluster from the silo that the caller is connected to; key 0. Needs no majority and no grain directory.</summary>
[Alias("lattice.node")]
public interface INodeGrain : IGrainWithIntegerKey
{
    /// <summary>Returns the id of the node that handles the call.</summary>
    [Alias("id")]
    [RequiresRole(LatticeRole.Read)]
    [ResponseTimeout("00:00:05")]
    ValueTask<int> Id();

    /// <summary>
    /// Returns the status of every node. The nodes are queried in parallel; those that exceed the timeout are reported as
    /// unreachable.
    /// </summary>
    [Alias("status")]
    [RequiresRole(LatticeRole.Read)]
    [ResponseTimeout("00:00:05")]
    ValueTask<ClusterStatus> Status(int timeoutMs);

    /// <summary>Returns the topology that a client needs to route requests.</summary>
    [Alias("topology")]
    [RequiresRole(LatticeRole.Read)]
    [ResponseTimeout("00:00:05")]
    ValueTask<ClusterTopology> Topology();

    /// <summary>Injects a fault into a node for a drill. Rejected unless the configuration of the node allows it.</summary>
    /// <param name="node">Node id.</param>
    /// <param name="kind">Kind of fault: memory, cache, disk, command, protocol or etcd.</param>
    /// <param name="group">Group id.</param>
    /// <param name="who">Caller, for the log.</param>
    [Alias("drill")]
    [ResponseTimeout("00:00:10")]
    ValueTask<DrillReply> Drill(int node, string kind, uint group, string who);

    /// <summary>Returns the recent events of nodes, merged in causal order.</summary>
    /// <param name="node">Node id; 0 for all members that respond.</param>
    /// <param name="group">Only events of this group and of nodes as a whole; null for all groups.</param>
    /// <param name="last">Maximum number of events, the newest ones.</param>
    /// <param name="timeoutMs">Milliseconds after which a node is reported as unreachable.</param>
    [Alias("trace")]
    [RequiresRole(LatticeRole.Read)]
    [ResponseTimeout("00:00:10")]
    ValueTask<TraceStory> Trace(int node, uint? group, int last, int timeoutMs);

    /// <summary>Starts a check of all data of a node, or returns the progress of one.</summary>
    /// <param name="node">Node id.</param>
    /// <param name="begin">Whether to start a check. A running check continues.</param>
    [Alias("verify")]
    [ResponseTimeout("00:00:05")]
    ValueTask<VerifyProgress> Verify(int node, bool begin);

    /// <summary>Returns the latest incidents of all groups.</summary>
    [Alias("incidents")]
    [ResponseTimeout("00:00:10")]
    [RequiresRole(LatticeRole.Read)]
    ValueTask<IncidentHistory> Incidents();

    /// <summary>
    /// Starts a backup of a node. A node runs one backup at a time. The backup ends with <see cref="BackupClose"/>, or if no part
    /// is read for a minute.
    /// </summary>
    /// <param name="node">Node id.</param>
    /// <param name="id">Id of the backup, chosen by the caller. Idempotent for the same id.</param>
    /// <param name="who">Caller, for the log.</param>
    [Alias("backup-open")]
    [ResponseTimeout("00:00:15")]
    ValueTask<BackupTicket> BackupOpen(int node, Guid id, string who);

    /// <summary>Like <see cref="BackupOpen"/>, for those of the groups that the node stores.</summary>
    [Alias("backup-open-groups")]
    [ResponseTimeout("00:00:15")]
    ValueTask<BackupTicket> BackupOpenGroups(int node, Guid id, string who, uint[] groups);

    /// <summary>
    /// Reads a part of a backup: the next one, or the previous one again. Parts are numbered from 0. The method has no response
    /// timeout of its own because a part has a megabyte and the network may be slow.
    /// </summary>
    [Alias("backup-read")]
    ValueTask<BackupPart> BackupRead(int node, Guid id, long number);

    /// <summary>Ends a backup.</summary>
    /// <param name="node">Node id.</param>
    /// <param name="id">Id of the backup.</param>
    /// <param name="isWhole">Whether the caller received, verified and stored the complete backup.</param>
    [Alias("backup-close")]
    [ResponseTimeout("00:00:05")]
    ValueTask BackupClose(int node, Guid id, bool isWhole);

    /// <summary>Shuts a node down as SIGTERM does. Returns false if the node is unreachable.</summary>
    [Alias("stop")]
    [ResponseTimeout("00:00:05")]
    ValueTask<bool> Stop(int node);
}
