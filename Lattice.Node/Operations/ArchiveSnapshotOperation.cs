using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Operations;

/// <summary>Asks the archiver for a snapshot, and waits until it can be restored. A new archiver is asked again.</summary>
internal sealed class ArchiveSnapshotOperation(OperationRequest request, PeerDirectory peers, ReplicaHost host, TimeProvider time)
    : IOperation
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);

    // Longest time without an archiver, or with a failure and no progress.
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(1);

    /// <inheritdoc/>
    public IReadOnlyList<string> LockedResources => ["archive"];

    /// <inheritdoc/>
    public IReadOnlyList<OperationStep> Steps => [new OperationStep("archive a snapshot", RunAsync)];

    private int Archiver => host.LeaderOf(SystemCatalog.Group);

    /// <inheritdoc/>
    public async Task<OperationPlan> PlanAsync(bool isCorrection, CancellationToken cancellation) =>
        await peers.AskAsync(Archiver, static peer => peer.GetStatus(), CallTimeout) is { ArchiveTarget: null } status
            ? new OperationPlan
            {
                Refusal = $"Node {status.Node} would write the archive, but it has no [archive] target. " + "Nothing was done.",
            }
            : OperationPlan.Go;

    /// <inheritdoc/>
    public Task<string> RollBackAsync(StepProgress progress, CancellationToken cancellation) =>
        Task.FromResult("The archiver still adds the snapshot when it can.");

    private async Task RunAsync(StepProgress progress, CancellationToken cancellation)
    {
        (long bytes, long advancedAt) = (0, time.GetTimestamp());
        for (var poll = new RetryTimer(time, Timeout.InfiniteTimeSpan, cancellation); ; await poll.NextAsync())
        {
            NodeTask? task = await peers.AskAsync(Archiver, peer => peer.ArchiveSnapshot(request.Id), CallTimeout);
            if (task is { IsDone: true })
            {
                progress.SetFact("takenAt", task.Facts["takenAt"]);
                progress.SetFact("bytes", task.Facts["bytes"]);
                return;
            }

            if (task is not null && (task.Failure is null || task.Bytes != bytes))
            {
                (bytes, advancedAt) = (task.Bytes, time.GetTimestamp());
                progress.Report("", bytes);
            }
            else if (time.GetElapsedTime(advancedAt) > StallTimeout)
            {
                throw new OperationFailedException(
                    $"The snapshot was not archived. {task?.Failure ?? "No node writes the archive: see 'lattice status'."}"
                );
            }
        }
    }
}
