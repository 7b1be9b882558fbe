using System.Collections.Immutable;
using Lattice.Client.Core.Applications;

namespace Lattice.Orleans.Streams;

/// <summary>An event that a reader has taken from its queue.</summary>
/// <param name="Number">Its number in the queue.</param>
/// <param name="Token">Number of its sequence token.</param>
/// <param name="Revision">Revision of its record.</param>
/// <param name="Bytes">Size of its record.</param>
/// <param name="IsUnreadable">Whether it could not be decoded, and so was not passed to Orleans.</param>
internal sealed record ReadEvent(long Number, long Token, ulong Revision, int Bytes, bool IsUnreadable = false)
{
    private ImmutableHashSet<string> _missed = [];

    public StreamId Stream { get; init; }

    /// <summary>
    /// The <see cref="SubscriberNames"/> of those that get it, because all others have it already; null: all subscribers.
    /// </summary>
    public string[]? Recipients { get; init; }

    /// <summary>Why its last delivery has failed; null: unknown.</summary>
    public DeliveryError? Error { get; set; }

    /// <summary>The explicit subscribers that were skipped, because this set of silos lacks their classes.</summary>
    public ImmutableHashSet<string> Missed => _missed;

    /// <summary>Whether it was kept for a subscriber after others had received it.</summary>
    public bool IsReplayed => Recipients is not null;

    public void NoteMissed(string subscriber) => ImmutableInterlocked.Update(ref _missed, missed => missed.Add(subscriber));
}
