using System.Globalization;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Operations;

/// <summary>An operation that a single node runs, such as a snapshot or a log compaction.</summary>
internal sealed class NodeTaskOperation(
    OperationRequest request,
    PeerDirectory peers,
    TimeProvider time,
    string name,
    Func<IOperatorCalls, Guid, ValueTask<NodeTask?>> ask
) : IOperation
{
    // After a restart, the node starts the task again. If it stays unresponsive, the operation fails.
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(30);

    /// <inheritdoc/>
    public IReadOnlyList<string> LockedResources => [string.Create(CultureInfo.InvariantCulture, $"{name} of node {request.Node}")];

    /// <inheritdoc/>
    public IReadOnlyList<OperationStep> Steps => [new OperationStep(name, RunAsync)];

    /// <inheritdoc/>
    public Task<OperationPlan> PlanAsync(bool isCorrection, CancellationToken cancellation) =>
        Task.FromResult(
            peers.FindOperator(request.Node) is null
                ? new OperationPlan
                {
                    Refusal =
                        $"Node {request.Node} is not running, or not in this cluster: 'lattice status' shows the nodes. Nothing was done.",
                }
                : OperationPlan.Go
        );

    /// <inheritdoc/>
    public async Task<string> RollBackAsync(StepProgress progress, CancellationToken cancellation)
    {
        for (var poll = new RetryTimer(time, SilenceTimeout, cancellation); !poll.IsOver; await poll.NextAsync())
        {
            if (await AskAsync(service => service.CancelTask(request.Id)) is { IsDone: true } task)
            {
                return task.Failure is null
                    ? $"Node {request.Node} had completed the task before it could be cancelled."
                    : $"Node {request.Node} has cancelled the task and removed incomplete files.";
            }
        }

        throw new OperationFailedException(
            $"Node {request.Node} did not confirm the cancellation within {SilenceTimeout.TotalSeconds:0} s: "
                + "it is down, or completes the task. Both are harmless."
        );
    }

    private async Task RunAsync(StepProgress progress, CancellationToken cancellation)
    {
        long answered = time.GetTimestamp();
        for (var poll = new RetryTimer(time, Timeout.InfiniteTimeSpan, cancellation); ; await poll.NextAsync())
        {
            if (await AskAsync(service => ask(service, request.Id)) is { } task)
            {
                answered = time.GetTimestamp();
                if (task is { IsDone: true, Failure: { } failure })
                {
                    throw new OperationFailedException($"Node {request.Node}: {failure}");
                }

                progress.Report("", task.Bytes);
                if (task.IsDone)
                {
                    Keep(progress, task);
                    return;
                }
            }
            else if (time.GetElapsedTime(answered) > SilenceTimeout)
            {
                throw new OperationFailedException(
                    $"Node {request.Node} does not respond, so the result of the task is unknown. "
                        + "Incomplete files do not get their final name. "
                        + $"Start the node if it stopped ('lattice status {request.Node}'), then repeat the command."
                );
            }
            else
            {
                progress.Report($"waiting for node {request.Node} to respond");
            }
        }
    }

    private static void Keep(StepProgress progress, NodeTask task)
    {
        foreach ((string fact, string value) in task.Facts)
        {
            progress.SetFact(fact, value);
        }
    }

    // The node may be restarting. The caller limits the time without a response.
    private Task<NodeTask?> AskAsync(Func<IOperatorCalls, ValueTask<NodeTask?>> what) =>
        peers.AskOperatorAsync(request.Node, what, Timeout.InfiniteTimeSpan);
}
