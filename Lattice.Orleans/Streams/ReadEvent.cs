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
    public StreamId Stream { get; init; }

    /// <summary>The events while they are in Orleans' cache.</summary>
    public StreamEvents? Offered { get; set; }

    /// <summary>Why it has failed; null: unknown.</summary>
    public DeliveryError? Error { get; init; }

    /// <summary>Whether it was kept for a subscriber class after the others had received it.</summary>
    public bool IsReplayed { get; init; }
}
