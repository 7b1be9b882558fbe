using Lattice.Core.Hosting;
using Lattice.Core.Investigation;
using Lattice.Core.Maintenance;
using Lattice.Node.Archiving;
using Lattice.Node.Backup;
using Lattice.Node.Hosting;
using Lattice.Node.Operations;
using Lattice.Node.Routing;
using Lattice.Node.Status;
using Lattice.Node.Telemetry;
using Lattice.Node.Verifiers;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.Hosting;

namespace Lattice.Node.Calls;

/// <summary>Answers the calls of other nodes.</summary>
internal sealed class ReplicaCalls(
    ReplicaHost host,
    GroupRoutes shards,
    NodeInfo info,
    NodeStatusSource status,
    NodeDescription description,
    FaultInjectionService drills,
    NodeTraceSource trace,
    NodeLoadSource load,
    BackupService backups,
    ArchiveSource archive,
    FlushRequests flushes,
    SnapshotRequests snapshots,
    SampleSource samples,
    EvidenceAnswers evidence,
    HaltNotices halts,
    RebuildNotice rebuild,
    AuditTrail audit,
    IEtcdHost etcd,
    IFailureDetector detector,
    IHostApplicationLifetime lifetime,
    TimeProvider time
) : IReplicaCalls
{
    public ValueTask<ShardReply> Write(uint group, ReadOnlyMemory<byte> batch) => new(shards.WriteAsync(group, batch));

    public async ValueTask<ShardReply> Query(uint group, ReadOnlyMemory<byte> batch, bool linearizable) =>
        host.Placement.IsLocal(group)
            ? ShardReplies.From(group, await host.QueryAsync(group, batch, linearizable))
            : ShardReplies.Unavailable(group, host.LeaderOf(group));

    public ValueTask<NodeStatus> GetStatus() => ValueTask.FromResult(status.Get());

    public ValueTask<NodeTrace> GetTrace(uint? group, int last) => ValueTask.FromResult(trace.Get(group, last));

    public ValueTask<NodeLoad> GetLoad(long after) => ValueTask.FromResult(load.Get(after));

    public async ValueTask<bool> IsGone(PeerProcess silo) => await detector.IsGoneAsync(silo);

    public ValueTask Ping() => ValueTask.CompletedTask;

    public ValueTask<string> GetGateway() => ValueTask.FromResult(info.Gateway);

    public ValueTask<string> GetEtcdUrl() => ValueTask.FromResult(etcd.Url);

    public ValueTask<ReadOnlyMemory<byte>> Etcd(ReadOnlyMemory<byte> message) => new(etcd.AnswerAsync(message));

    public ValueTask<ReadOnlyMemory<byte>> Compare(ReadOnlyMemory<byte> request) => new(evidence.CompareAsync(request));

    public ValueTask<ReadOnlyMemory<byte>> FindWrites(ReadOnlyMemory<byte> request) => new(evidence.FindWritesAsync(request));

    public ValueTask<ReadOnlyMemory<byte>> CollectEvidence(ReadOnlyMemory<byte> request) =>
        new(evidence.DescribeStateAsync(request, description.Get()));

    public ValueTask PeerDiverged(int node, uint group, string what)
    {
        host.PeerDiverged(node, group, what);
        return ValueTask.CompletedTask;
    }

    public ValueTask PeerHalted(Incident halt)
    {
        halts.Add(halt);
        return ValueTask.CompletedTask;
    }

    public async ValueTask<ReplicaSample?> Sample(uint group, ulong index) => await samples.GetAsync(group, index);

    public ValueTask<DrillReply> Drill(string kind, uint group, string who) => drills.RunAsync(kind, group, who);

    public async ValueTask<string> AcknowledgeRebuild(string who)
    {
        DateTimeOffset now = time.GetUtcNow();
        string incident = await Task.Run(() => rebuild.Acknowledge(now));
        if (incident.Length > 0)
        {
            _ = audit.NoteAsync(new AuditEvent(now, who, $"acknowledge-rebuild {info.Node}", "done", incident, Guid.Empty));
        }

        return incident;
    }

    public ValueTask<VerifyProgress> Verify(bool begin)
    {
        long round = begin ? host.Administration.DemandScrub() : 0;
        ScrubStatus scrub = host.Scrub;
        return ValueTask.FromResult(
            new VerifyProgress
            {
                Round = round,
                Completed = scrub.Completed,
                Part = scrub.Part,
                PartsDone = scrub.PartsDone,
                Parts = scrub.Parts,
                Bytes = scrub.Bytes,
                Difference = scrub.Difference,
            }
        );
    }

    public ValueTask<BackupTicket> BackupOpen(Guid id, string who) => backups.OpenAsync(id, who);

    public ValueTask<BackupTicket> BackupOpenGroups(Guid id, string who, uint[] groups) => backups.OpenAsync(id, who, groups);

    public ValueTask<BackupPart> BackupRead(Guid id, long number) => backups.ReadAsync(id, number);

    public ValueTask BackupClose(Guid id, bool isWhole) => backups.CloseAsync(id, isWhole);

    public ValueTask<ReadOnlyMemory<byte>> ArchiveLogs(ReadOnlyMemory<byte> request) => archive.ReadLogsAsync(request);

    public ValueTask<ReadOnlyMemory<byte>> ArchiveConfirmedLogs(ReadOnlyMemory<byte> request) => archive.ReadConfirmedLogsAsync(request);

    public ValueTask<bool> ArchiveFlush() => flushes.RequestAsync();

    public ValueTask<NodeTask?> ArchiveSnapshot(Guid id) => ValueTask.FromResult(snapshots.Request(id));

    public ValueTask<BackupTicket> ArchiveOpen(ulong id) => archive.OpenSnapshotAsync(id);

    public ValueTask<BackupPart> ArchivePart(ulong id, long number) => archive.ReadSnapshotAsync(id, number);

    public ValueTask Shutdown()
    {
        lifetime.StopApplication();
        return ValueTask.CompletedTask;
    }
}
