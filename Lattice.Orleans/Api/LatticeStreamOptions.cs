using Orleans.Configuration;

namespace Lattice.Orleans;

/// <summary>Options of a stream provider.</summary>
public sealed class LatticeStreamOptions : LatticeProviderOptions
{
    /// <summary>
    /// Number of queues, which are distributed over the silos. Each stream belongs to one of them. The cluster stores the number, and
    /// all silos and clients follow it. It changes when all silos have another one.
    /// </summary>
    public int QueueCount { get; set; } = HashRingStreamQueueMapperOptions.DEFAULT_NUM_QUEUES;

    /// <summary>
    /// Time until an undelivered event of this process is deleted. With the default, <see cref="Timeout.InfiniteTimeSpan"/>, it stays
    /// until it is delivered. Dead letters do not expire.
    /// </summary>
    public TimeSpan Retention { get; set; } = Timeout.InfiniteTimeSpan;

    /// <summary>
    /// Maximum number of events in a queue that are not delivered yet. Publishing more throws a
    /// <see cref="Client.LatticeOverloadedException"/>.
    /// </summary>
    public int MaxQueueLength { get; set; } = 1_000_000;

    /// <summary>
    /// Number of dead letters in a queue from which publishing throws a <see cref="Client.LatticeOverloadedException"/>. None is deleted.
    /// </summary>
    public int MaxDeadLetters { get; set; } = 100_000;

    /// <summary>Maximum number of events of a queue that a silo keeps in memory.</summary>
    public int CacheSize { get; set; } = SimpleQueueCacheOptions.DEFAULT_CACHE_SIZE;

    /// <summary>
    /// How often an event is offered before it becomes a dead letter. Each attempt lasts for Orleans' <c>MaxEventDeliveryTime</c>, and
    /// reaches all subscribers of the stream again.
    /// </summary>
    public int MaxDeliveryAttempts { get; set; } = 2;

    /// <summary>
    /// Whether a <see cref="StateOutbox{TState}"/> saves its events beside the state, from where the silo moves them to their queues. The
    /// write then needs no transaction over several data groups. The events of one state keep their order, but may arrive after events
    /// that others have published later. Like <see cref="QueueCount"/>, this changes when all silos have another value.
    /// </summary>
    public bool RelaysOutboxEvents { get; set; }

    internal TimeSpan? TimeToLive => Retention == Timeout.InfiniteTimeSpan ? null : Retention;

    /// <inheritdoc/>
    internal override void Validate()
    {
        base.Validate();
        ArgumentOutOfRangeException.ThrowIfLessThan(QueueCount, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(TimeToLive ?? TimeSpan.MaxValue, TimeSpan.FromMilliseconds(1), nameof(Retention));
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxQueueLength, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxDeadLetters, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(CacheSize, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxDeliveryAttempts, 1);
    }
}
