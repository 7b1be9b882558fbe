namespace Lattice.Orleans.Storage;

/// <summary>Holds a state that a provider only looks at. No grain gets it, so <see cref="StatesElsewhere"/> lets it pass.</summary>
internal sealed class InspectedState<T> : IGrainState<T>
    where T : new()
{
    public T State { get; set; } = new();

    public string? ETag { get; set; }

    public bool RecordExists { get; set; }
}
