using System.Collections.Concurrent;
using Lattice.Client.Core.Applications;
using Orleans.Configuration;
using Orleans.Streams;

namespace Lattice.Orleans.Streams;

/// <summary>Tells Orleans' balancer which queues the layout has.</summary>
/// <param name="layout">The layout.</param>
/// <param name="isFixed">Whether the balancer asks only once. It gets the queues of the options, which the layout must follow.</param>
internal sealed class QueueMapper(QueueLayout layout, bool isFixed) : IConsistentRingStreamQueueMapper
{
    // Spreads consecutive numbers over the ring.
    private const uint GoldenRatio = 2_654_435_761;

    private readonly ConcurrentDictionary<int, HashRingBasedStreamQueueMapper> _rings = new();
    private volatile QueueId[]? _lastGiven;

    public bool IsFixed => isFixed;

    /// <summary>Whether the balancer has asked before the queues have changed.</summary>
    public bool IsOutdated => _lastGiven?.SequenceEqual(QueuesOf(layout.Current)) == false;

    public int NumberOf(StreamId stream, QueuePlan plan) => (int)RingOf(plan.Queues).GetQueueForStream(stream).GetNumericId();

    /// <summary>Whether the reader of a queue may work. A queue has another id, and so another owner, for each number of queues.</summary>
    public bool IsRead(QueueId queue, StreamLayout streams) => QueuesOf(streams).Contains(queue);

    public QueueId GetQueueForStream(StreamId streamId) => RingOf(layout.Current.Plan.Queues).GetQueueForStream(streamId);

    public IEnumerable<QueueId> GetAllQueues() =>
        isFixed ? RingOf(layout.Wanted.Queues).GetAllQueues() : _lastGiven = [.. QueuesOf(layout.Current)];

    public IEnumerable<QueueId> GetQueuesForRange(IRingRange range) =>
        [.. GetAllQueues().Where(queue => range.InRange(queue.GetUniformHashCode()))];

    private IEnumerable<QueueId> QueuesOf(StreamLayout streams) =>
        RingOf(streams.ReadQueues)
            .GetAllQueues()
            .Concat(
                streams.Strays.Select(number => QueueId.GetQueueId(layout.Provider, (uint)number, unchecked((uint)number * GoldenRatio)))
            );

    private HashRingBasedStreamQueueMapper RingOf(int queues) =>
        _rings.GetOrAdd(
            queues,
            static (count, name) => new(new HashRingStreamQueueMapperOptions { TotalQueueCount = count }, name),
            layout.Provider
        );
}
