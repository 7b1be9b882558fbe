namespace Lattice.Node.Hosting;

/// <summary>The etcd layer of this node, for calls of other nodes.</summary>
internal interface IEtcdHost
{
    /// <summary>URL of the endpoint; empty if it is off.</summary>
    string Url { get; }

    /// <summary>Why the journal cannot be loaded; null if it can, or if this node has not tried.</summary>
    string? Damage { get; }

    /// <summary>For a drill: changes a bit of a value in memory. Returns false if this node has none.</summary>
    bool FlipBit();

    /// <summary>Answers a message to the sequencer. The answer is empty while the node starts or stops.</summary>
    Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> message);
}
