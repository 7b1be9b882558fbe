using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Node.Hosting;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Standby;

/// <summary>
/// Opens the source of a standby's node, and looks into it before each step. A source that hangs must not keep the node from its status and
/// its orders, so a look that takes long goes on beside the next steps.
/// </summary>
internal sealed class SourceLink(NodeInfo node, PrimaryContact primary, TimeProvider time, CancellationToken stopping) : IAsyncDisposable
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _ended = CancellationTokenSource.CreateLinkedTokenSource(stopping);
    private IArchiveTarget? _target;
    private Task? _look;

    /// <summary>Null until the target is open.</summary>
    public SourceWatch? Watch { get; private set; }

    private ArchivePolicy Source => node.Standby!.Source;

    /// <summary>Returns why the source cannot be used now; null if it can.</summary>
    /// <param name="isUnsettled">Whether the node lacks something that only a listing shows.</param>
    /// <param name="isPromoting">Whether the primary's answers to a promotion are to be read too.</param>
    public async Task<string?> TryRenewAsync(bool isUnsettled, bool isPromoting)
    {
        Task look = _look ??= LookAsync(isUnsettled, isPromoting);
        await look.WaitAtMostAsync(LongestWait, time, stopping);
        stopping.ThrowIfCancellationRequested();
        if (!look.IsCompleted)
        {
            return $"Node {node.Node} gets no answer from {Source.Address}.";
        }

        try
        {
            _look = null;
            await look;
            return null;
        }
        catch (Exception e)
        {
            // Whatever the target's SDK throws, the node goes on.
            return $"Node {node.Node} cannot read {Source.Address}: {e.Message}";
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await (_look ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _target?.Dispose();
        _ended.Dispose();
    }

    private async Task LookAsync(bool isUnsettled, bool isPromoting)
    {
        _target ??= Source.OpenTarget();
        Watch ??= new SourceWatch(new ArchiveRoot(new ObjectStore(_target, time, _ended.Token), Source.LoadKeys), node.Standby!, time);
        await Watch.RenewAsync(isUnsettled);

        // After a failure, the node says that it has no answer, and its test of the source has the cause. The replay needs only to read.
        await primary.StepAsync(Watch, isPromoting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
