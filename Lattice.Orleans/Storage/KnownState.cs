namespace Lattice.Orleans.Storage;

/// <summary>What the storage remembers about the state of one activation, besides its ETag. It ends with that activation.</summary>
internal sealed class KnownState
{
    public UnconfirmedWrites Unconfirmed { get; } = new();

    public KnownEntries Entries { get; } = new();

    public RelayedEvents Events { get; } = new();
}
