using Lattice.Grains.Access;

namespace Lattice.Node.Hosting;

/// <summary>The etcd layer of this node, for calls of other nodes.</summary>
public interface IEtcdHost
{
    /// <summary>URL of the endpoint; empty if it is off.</summary>
    string Url { get; }

    /// <summary>Why the journal cannot be loaded; null if it can, or if this node has not tried.</summary>
    string? Damage { get; }

    /// <summary>Why this node has no layer, with the remedy, once another node has needed it; otherwise null.</summary>
    string? Absence => null;

    /// <summary>Whether the key space has the alarm NOSPACE, and so rejects all puts.</summary>
    bool IsFull { get; }

    /// <summary>Size of a token's keys, their history and its leases; null if the layer is not loaded, or the token has no share.</summary>
    long? BytesOf(TokenRecord token);

    /// <summary>For a drill: changes a bit of a value in memory. Returns false if this node has none.</summary>
    bool FlipBit();

    /// <summary>Answers a message to the sequencer. The answer is empty while the node starts or stops.</summary>
    Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> message);
}
