using Lattice.Grains;

namespace Lattice.Cli.Operations;

/// <summary>
/// Starts a forced transfer of the leaderships again when the cluster no longer knows it. Nodes that started without a majority each have
/// an admin grain. After the election only one of them remains, perhaps not the one that ran the operation.
/// </summary>
/// <param name="request">The operation.</param>
/// <param name="start">Sends the request again.</param>
/// <param name="pause">Waits between two attempts.</param>
internal sealed class OperationRestart(OperationRequest request, Func<Task<OperationReport>> start, Func<TimeSpan, Task> pause)
{
    // Until Orleans' membership has settled, the grain may be replaced again, or may not reach a node and so refuse the request.
    private const int MaxAttempts = 10;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private int _attempts;

    /// <summary>Returns the report of the operation that was started again.</summary>
    /// <exception cref="CommandFailedException">It is no forced transfer, or the attempts are used up.</exception>
    public async Task<OperationReport> RunAsync()
    {
        string? refusal = null;
        bool isForcedTransfer = request is { Kind: OperationKind.TransferLeadership, IsConfirmed: true };
        while (isForcedTransfer && _attempts < MaxAttempts)
        {
            if (_attempts > 0)
            {
                await pause(Interval);
            }

            _attempts++;
            OperationReport report = await start();
            if (report.Refusal is null)
            {
                return report;
            }

            refusal = report.Refusal;
        }

        throw new CommandFailedException(
            ExitCodes.Unavailable,
            $"The node that ran '{request.Title}' was lost, and the operation is not in the history. Its result is unknown. "
                + "Check 'lattice status' and 'lattice admin operations', and repeat the command: completed steps are skipped."
                + (refusal is null ? "" : $" The cluster has refused to start it again: {refusal}")
        );
    }
}
