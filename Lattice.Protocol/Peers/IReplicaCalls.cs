using Lattice.Grains;

namespace Lattice.Protocol.Peers;

/// <summary>
/// Calls between nodes. They are addressed by silo, without a grain directory, so that consensus does not depend on a
/// component that itself depends on consensus.
/// </summary>
[Alias("lattice.replica-service")]
internal interface IReplicaCalls
{
    /// <summary>Writes to a group that this node presumably leads. The write is not forwarded again.</summary>
    [Alias("write")]
    [ResponseTimeout("00:00:30")]
    ValueTask<ShardReply> Write(uint group, ReadOnlyMemory<byte> batch);

    /// <summary>Reads from this node's replica, for a node that has none. The query is not forwarded again.</summary>
    [Alias("query")]
    [ResponseTimeout("00:00:30")]
    ValueTask<ShardReply> Query(uint group, ReadOnlyMemory<byte> batch, bool linearizable);

    [Alias("status")]
    [ResponseTimeout("00:00:05")]
    ValueTask<NodeStatus> GetStatus();

    /// <summary>Returns the recent events of this node.</summary>
    [Alias("trace")]
    [ResponseTimeout("00:00:05")]
    ValueTask<NodeTrace> GetTrace(uint? group, int last);

    /// <summary>Returns the load of this node since a given time, in Unix milliseconds.</summary>
    [Alias("load")]
    [ResponseTimeout("00:00:02")]
    ValueTask<NodeLoad> GetLoad(long after);

    /// <summary>
    /// Returns whether a silo's address refuses connections. A node asks for this confirmation before it declares the silo dead.
    /// </summary>
    [Alias("is-gone")]
    [ResponseTimeout("00:00:02")]
    ValueTask<bool> IsGone(PeerProcess silo);

    /// <summary>Responds immediately, to measure the round-trip time.</summary>
    [Alias("ping")]
    [ResponseTimeout("00:00:02")]
    ValueTask Ping();

    /// <summary>Returns the client address of this node, host:port.</summary>
    [Alias("gateway")]
    [ResponseTimeout("00:00:02")]
    ValueTask<string> GetGateway();

    /// <summary>Returns the URL of this node's etcd endpoint; empty if it is off.</summary>
    [Alias("etcd-url")]
    [ResponseTimeout("00:00:02")]
    ValueTask<string> GetEtcdUrl();

    /// <summary>Passes a message to the sequencer of the etcd key space (<c>docs/internals/etcd.md</c>).</summary>
    [Alias("etcd")]
    [ResponseTimeout("00:00:30")]
    ValueTask<ReadOnlyMemory<byte>> Etcd(ReadOnlyMemory<byte> message);

    /// <summary>
    /// Compares the state of a group with that of the caller, which has diverged (<c>BucketRequest</c>, <c>BucketResponse</c>).
    /// Empty if this node has no such group.
    /// </summary>
    [Alias("compare")]
    [ResponseTimeout("00:00:05")]
    ValueTask<ReadOnlyMemory<byte>> Compare(ReadOnlyMemory<byte> request);

    /// <summary>
    /// Returns the effects of log entries on records, for a caller that has diverged (<c>RecentWritesRequest</c>,
    /// <c>EntryWrites</c>). Empty if unknown.
    /// </summary>
    [Alias("find-writes")]
    [ResponseTimeout("00:00:02")]
    ValueTask<ReadOnlyMemory<byte>> FindWrites(ReadOnlyMemory<byte> request);

    /// <summary>Returns this node's evidence about a divergence of the caller (<c>PeerEvidenceRequest</c>, <c>PeerEvidence</c>).</summary>
    [Alias("testify")]
    [ResponseTimeout("00:00:05")]
    ValueTask<ReadOnlyMemory<byte>> CollectEvidence(ReadOnlyMemory<byte> request);

    /// <summary>Reports that a replica of the sender has diverged and that the sender stops.</summary>
    [Alias("peer-diverged")]
    [ResponseTimeout("00:00:01")]
    ValueTask PeerDiverged(int node, uint group, string what);

    /// <summary>Reports the incident after the sender has halted.</summary>
    [Alias("peer-halted")]
    [ResponseTimeout("00:00:01")]
    ValueTask PeerHalted(Incident halt);

    /// <summary>
    /// Returns the status of a replica and its digest after an entry, for a verifier. Null if this node has no such group.
    /// </summary>
    [Alias("sample")]
    [ResponseTimeout("00:00:02")]
    ValueTask<ReplicaSample?> Sample(uint group, ulong index);

    /// <summary>Injects a fault for a drill.</summary>
    [Alias("drill")]
    [ResponseTimeout("00:00:05")]
    ValueTask<DrillReply> Drill(string kind, uint group, string who);

    /// <summary>Ends the report that this node has rebuilt itself. Returns the id of the incident; empty if there is none.</summary>
    [Alias("acknowledge-rebuild")]
    [ResponseTimeout("00:00:05")]
    ValueTask<string> AcknowledgeRebuild(string who);

    /// <summary>Starts a check of all data of this node, or returns its progress.</summary>
    [Alias("verify")]
    [ResponseTimeout("00:00:05")]
    ValueTask<VerifyProgress> Verify(bool begin);

    [Alias("backup-open")]
    [ResponseTimeout("00:00:15")]
    ValueTask<BackupTicket> BackupOpen(Guid id, string who);

    [Alias("backup-open-groups")]
    [ResponseTimeout("00:00:15")]
    ValueTask<BackupTicket> BackupOpenGroups(Guid id, string who, uint[] groups);

    [Alias("backup-read")]
    [ResponseTimeout("00:00:30")]
    ValueTask<BackupPart> BackupRead(Guid id, long number);

    [Alias("backup-close")]
    [ResponseTimeout("00:00:05")]
    ValueTask BackupClose(Guid id, bool isWhole);

    /// <summary>Returns the next entries of the groups that this node leads (<c>LogRequest</c>, <c>LogSlice</c>).</summary>
    [Alias("archive-logs")]
    [ResponseTimeout("00:00:05")]
    ValueTask<ReadOnlyMemory<byte>> ArchiveLogs(ReadOnlyMemory<byte> request);

    /// <summary>
    /// Like <see cref="ArchiveLogs"/>, but confirms the leaderships first, so that the answers are valid for the present.
    /// </summary>
    [Alias("archive-confirmed-logs")]
    [ResponseTimeout("00:00:05")]
    ValueTask<ReadOnlyMemory<byte>> ArchiveConfirmedLogs(ReadOnlyMemory<byte> request);

    /// <summary>
    /// Lets the archiver write all acknowledged writes at once. False if this node is none, or the time has not sufficed.
    /// </summary>
    [Alias("archive-flush")]
    [ResponseTimeout("00:00:05")]
    ValueTask<bool> ArchiveFlush();

    /// <summary>Lets the archiver add a snapshot, once for an id, and returns the progress; null if this node is none.</summary>
    [Alias("archive-snapshot")]
    [ResponseTimeout("00:00:05")]
    ValueTask<NodeTask?> ArchiveSnapshot(Guid id);

    /// <summary>Takes a snapshot of the groups that this node leads, for the archive.</summary>
    [Alias("archive-open")]
    [ResponseTimeout("00:00:05")]
    ValueTask<BackupTicket> ArchiveOpen(ulong id);

    [Alias("archive-part")]
    [ResponseTimeout("00:00:30")]
    ValueTask<BackupPart> ArchivePart(ulong id, long number);

    /// <summary>Shuts the node down as SIGTERM does.</summary>
    [Alias("stop")]
    [ResponseTimeout("00:00:05")]
    ValueTask Shutdown();
}
