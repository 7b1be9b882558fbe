using Lattice.Core.Divergences;
using Lattice.Core.Hosting;
using Lattice.Core.Reports;
using Lattice.Grains.Frames;
using Lattice.Grains.Verification;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Grains;

public sealed class ReplicaService(
    GrainId id,
    Silo silo,
    ILoggerFactory loggerFactory,
    ReplicaHost host,
    FrameReceiver frames,
    HostShards shards,
    NodeInfo info,
    NodeStatusSource status,
    NodeDescription description,
    FaultInjectionService drills,
    NodeTraceSource trace,
    NodeLoadSource load,
    BackupService backups,
    SampleSource samples,
    HaltNotices halts,
    IEtcdHost etcd,
    SiloFailureDetector detector,
    IHostApplicationLifetime lifetime
) : GrainService(id, silo, loggerFactory), IReplicaService
{
    /// <inheritdoc/>
    public ValueTask Deliver(ReadOnlyMemory<byte> frame)
    {
        frames.Take(frame);
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public ValueTask DeliverAnswered(ReadOnlyMemory<byte> frame) => Deliver(frame);

    /// <inheritdoc/>
    public ValueTask<ShardReply> Write(uint group, ReadOnlyMemory<byte> batch) => new(shards.WriteAsync(group, batch));

    /// <inheritdoc/>
    public async ValueTask<ShardReply> Query(uint group, ReadOnlyMemory<byte> batch, bool linearizable) =>
        host.Placement.IsLocal(group)
            ? ShardReplies.From(group, await host.QueryAsync(group, batch, linearizable))
            : ShardReplies.Unavailable(group, host.LeaderOf(group));

    /// <inheritdoc/>
    public ValueTask<NodeStatus> GetStatus() => ValueTask.FromResult(status.Get());

    /// <inheritdoc/>
    public ValueTask<NodeTrace> GetTrace(uint? group, int last) => ValueTask.FromResult(trace.Get(group, last));

    /// <inheritdoc/>
    public ValueTask<NodeLoad> GetLoad(long after) => ValueTask.FromResult(load.Get(after));

    /// <inheritdoc/>
    public async ValueTask<bool> IsGone(SiloAddress silo) => await detector.IsGoneAsync(silo);

    /// <inheritdoc/>
    public ValueTask Ping() => ValueTask.CompletedTask;

    /// <inheritdoc/>
    public ValueTask<string> GetGateway() => ValueTask.FromResult(info.Gateway);

    /// <inheritdoc/>
    public ValueTask<string> GetEtcdUrl() => ValueTask.FromResult(etcd.Url);

    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>> Etcd(ReadOnlyMemory<byte> message) => new(etcd.AnswerAsync(message));

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>> Compare(ReadOnlyMemory<byte> question) =>
        await host.Evidence.CompareAsync(EvidenceCodec.DecodeBucketRequest(question)) is { } response
            ? EvidenceCodec.Encode(response)
            : default(ReadOnlyMemory<byte>);

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>> FindWrites(ReadOnlyMemory<byte> question) =>
        await host.Evidence.FindWritesAsync(EvidenceCodec.DecodeRecentWritesRequest(question)) is { } writes
            ? EvidenceCodec.Encode(writes)
            : default(ReadOnlyMemory<byte>);

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>> Testify(ReadOnlyMemory<byte> question)
    {
        // The first call reads the binary, which must not block the silo's scheduler.
        ReportedNode self = await Task.Run(description.Get);
        return EvidenceCodec.Encode(await host.Evidence.CollectAsync(EvidenceCodec.DecodePeerEvidenceRequest(question), self));
    }

    /// <inheritdoc/>
    public ValueTask PeerDiverged(int node, uint group, string what)
    {
        host.PeerDiverged(node, group, what);
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public ValueTask PeerHalted(Incident halt)
    {
        halts.Add(halt);
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public async ValueTask<ReplicaSample?> Sample(uint group, ulong index) => await samples.GetAsync(group, index);

    /// <inheritdoc/>
    public ValueTask<DrillReply> Drill(string kind, uint group, string who) => drills.RunAsync(kind, group, who);

    /// <inheritdoc/>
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

    /// <inheritdoc/>
    public ValueTask<BackupTicket> BackupOpen(Guid id, string who) => backups.OpenAsync(id, who);

    /// <inheritdoc/>
    public ValueTask<BackupTicket> BackupOpenGroups(Guid id, string who, uint[] groups) => backups.OpenAsync(id, who, groups);

    /// <inheritdoc/>
    public ValueTask<BackupPart> BackupRead(Guid id, long number) => backups.ReadAsync(id, number);

    /// <inheritdoc/>
    public ValueTask BackupClose(Guid id, bool isWhole) => backups.CloseAsync(id, isWhole);

    /// <inheritdoc/>
    public ValueTask Shutdown()
    {
        lifetime.StopApplication();
        return ValueTask.CompletedTask;
    }
}
