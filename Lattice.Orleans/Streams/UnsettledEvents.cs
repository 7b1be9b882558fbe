namespace Lattice.Orleans.Streams;

/// <summary>The events that a reader has taken from its queue, until their records are deleted or moved.</summary>
internal sealed class UnsettledEvents
{
    // Orleans' cache only limits the number of events.
    private const int MaxCachedBytes = 64 << 20;

    // Events that were kept for a removed subscriber are deleted without passing the cache.
    private const int MaxDelivered = 10_000;

    // In the order of their numbers.
    private readonly Queue<ReadEvent> _cached = new();
    private int _cachedBytes;

    /// <summary>Those that wait for <see cref="FailedEvents"/>.</summary>
    public Queue<ReadEvent> Failed { get; } = new();

    /// <summary>Those that wait for their deletion.</summary>
    public Queue<ReadEvent> Delivered { get; } = new();

    public bool IsEmpty => _cached.Count + Failed.Count + Delivered.Count == 0;

    /// <summary>Whether the reader may take further events.</summary>
    public bool HasRoom => Failed.Count == 0 && _cachedBytes < MaxCachedBytes && Delivered.Count < MaxDelivered;

    /// <summary>The oldest event in Orleans' cache; null if that is empty.</summary>
    public ReadEvent? OldestCached => _cached.TryPeek(out ReadEvent? oldest) ? oldest : null;

    public ReadEvent? Find(long number) => _cached.Concat(Delivered).Concat(Failed).FirstOrDefault(read => read.Number == number);

    public void AddCached(ReadEvent read)
    {
        _cached.Enqueue(read);
        _cachedBytes += read.Bytes;
    }

    /// <summary>Takes the events out that Orleans' cache has dropped.</summary>
    /// <param name="remaining">The number of events that it still has.</param>
    public List<ReadEvent> TakeDropped(int remaining)
    {
        List<ReadEvent> dropped = [];
        while (_cached.Count > remaining)
        {
            dropped.Add(_cached.Dequeue());
            _cachedBytes -= dropped[^1].Bytes;
        }

        return dropped;
    }

    public void Clear()
    {
        _cached.Clear();
        Failed.Clear();
        Delivered.Clear();
        _cachedBytes = 0;
    }
}
