using Lattice.Core.Threading;
using Lattice.Node.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Operations;

/// <summary>Periodically triggers the resumption of operations whose node failed.</summary>
internal sealed class OperationScheduler(IOperations operations, BackgroundTimeProvider time, ILogger<OperationScheduler> logger)
    : PeriodicService(Interval, time, logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <inheritdoc/>
    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        try
        {
            await operations.MaintainAsync().WaitAsync(stopping).ConfigureAwait(false);
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            // Orleans is moving the grain away from a failed node. The next round retries.
            return;
        }
    }
}
