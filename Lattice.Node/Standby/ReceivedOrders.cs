using Lattice.Core.Consensus;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Standby;

/// <summary>Passes the last order of a promotion from the gateway to the loop of the node. Thread-safe.</summary>
/// <param name="validity">An order that is not repeated within this time is that of a killed command.</param>
internal sealed class ReceivedOrders(TimeSpan validity, TimeProvider time)
{
    private volatile Received? _last;
    private volatile TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Add(PromotionOrder order)
    {
        (PromotionOrder? before, _last) = (FindAny(), new Received(order, time.GetTimestamp()));
        if ((before?.Kind, before?.Acceptor, before?.Participants.Length) != (order.Kind, order.Acceptor, order.Participants.Length))
        {
            _changed.TrySetResult();
        }
    }

    /// <summary>Returns null unless the last order is valid, and names the node.</summary>
    public PromotionOrder? Find(Member self) => FindAny() is { } order && order.Participants.Contains(self) ? order : null;

    /// <summary>Ends early for another order.</summary>
    public async Task WaitAsync(TimeSpan pause, CancellationToken stopping)
    {
        stopping.ThrowIfCancellationRequested();
        if (pause > TimeSpan.Zero && await _changed.Task.WaitAtMostAsync(pause, time, stopping))
        {
            _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    private PromotionOrder? FindAny() => _last is { } last && time.GetElapsedTime(last.At) < validity ? last.Order : null;

    private sealed record Received(PromotionOrder Order, long At);
}
