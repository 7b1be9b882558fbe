using Lattice.Protocol.Peers;
using Microsoft.Extensions.Logging;
using Orleans.Services;

namespace Lattice.Grains;

/// <summary>Orleans addresses a grain service by the full name of this interface.</summary>
[GrainInterfaceType("lattice.replica-service")]
internal interface IReplicaService : IGrainService, IReplicaCalls;

internal sealed class ReplicaService(GrainId self, Orleans.Runtime.Silo host, ILoggerFactory loggers, IReplicaCalls calls)
    : GrainService(self, host, loggers),
        IReplicaService
{
    public ValueTask<ShardReply> Write(uint group, ReadOnlyMemory<byte> batch) => calls.Write(group, batch);

    public ValueTask<ShardReply> Query(uint group, ReadOnlyMemory<byte> batch, bool linearizable) =>
        calls.Query(group, batch, linearizable);

    public ValueTask<NodeStatus> GetStatus() => calls.GetStatus();

    public ValueTask<NodeTrace> GetTrace(uint? group, int last) => calls.GetTrace(group, last);

    public ValueTask<NodeLoad> GetLoad(long after) => calls.GetLoad(after);

    public ValueTask<bool> IsGone(PeerProcess silo) => calls.IsGone(silo);

    public ValueTask Ping() => calls.Ping();

    public ValueTask<string> GetGateway() => calls.GetGateway();

    public ValueTask<string> GetEtcdUrl() => calls.GetEtcdUrl();

    public ValueTask<ReadOnlyMemory<byte>> Etcd(ReadOnlyMemory<byte> message) => calls.Etcd(message);

    public ValueTask<ReadOnlyMemory<byte>> Compare(ReadOnlyMemory<byte> request) => calls.Compare(request);

    public ValueTask<ReadOnlyMemory<byte>> FindWrites(ReadOnlyMemory<byte> request) => calls.FindWrites(request);

    public ValueTask<ReadOnlyMemory<byte>> CollectEvidence(ReadOnlyMemory<byte> request) => calls.CollectEvidence(request);

    public ValueTask PeerDiverged(int node, uint group, string what) => calls.PeerDiverged(node, group, what);

    public ValueTask PeerHalted(Incident halt) => calls.PeerHalted(halt);

    public ValueTask<ReplicaSample?> Sample(uint group, ulong index) => calls.Sample(group, index);

    public ValueTask<DrillReply> Drill(string kind, uint group, string who) => calls.Drill(kind, group, who);

    public ValueTask<string> AcknowledgeRebuild(string who) => calls.AcknowledgeRebuild(who);

    public ValueTask<VerifyProgress> Verify(bool begin) => calls.Verify(begin);

    public ValueTask<BackupTicket> BackupOpen(Guid id, string who) => calls.BackupOpen(id, who);

    public ValueTask<BackupTicket> BackupOpenGroups(Guid id, string who, uint[] groups) => calls.BackupOpenGroups(id, who, groups);

    public ValueTask<BackupPart> BackupRead(Guid id, long number) => calls.BackupRead(id, number);

    public ValueTask BackupClose(Guid id, bool isWhole) => calls.BackupClose(id, isWhole);

    public ValueTask<ReadOnlyMemory<byte>> ArchiveLogs(ReadOnlyMemory<byte> request) => calls.ArchiveLogs(request);

    public ValueTask<ReadOnlyMemory<byte>> ArchiveConfirmedLogs(ReadOnlyMemory<byte> request) => calls.ArchiveConfirmedLogs(request);

    public ValueTask<bool> ArchiveFlush() => calls.ArchiveFlush();

    public ValueTask<NodeTask?> ArchiveSnapshot(Guid id) => calls.ArchiveSnapshot(id);

    public ValueTask<BackupTicket> ArchiveOpen(ulong id) => calls.ArchiveOpen(id);

    public ValueTask<BackupPart> ArchivePart(ulong id, long number) => calls.ArchivePart(id, number);

    public ValueTask Shutdown() => calls.Shutdown();
}
