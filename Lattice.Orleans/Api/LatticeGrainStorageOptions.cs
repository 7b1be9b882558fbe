using Lattice.Orleans.Indexes;
using Orleans.Storage;

namespace Lattice.Orleans;

/// <summary>Options of a grain storage provider.</summary>
public sealed class LatticeGrainStorageOptions : LatticeProviderOptions, IStorageProviderSerializerOptions
{
    private readonly Dictionary<Type, TimeSpan?> _timesToLive = [];

    /// <summary>
    /// Whether clearing a state deletes its record. By default, a record without a state remains. Its revision rejects delayed writes of
    /// an earlier activation, which could otherwise restore the state.
    /// </summary>
    public bool DeleteStateOnClear { get; set; }

    /// <summary>
    /// Name of the grain storage that an application moves away from. A state that is not in Lattice yet is read there and copied. The
    /// other storage is not changed. Null: states are only read from Lattice.
    /// </summary>
    public string? MoveFrom { get; set; }

    /// <summary>
    /// Serializer of the states. By default, the silo's <see cref="IGrainStorageSerializer"/>. If that is Orleans' default,
    /// Lattice writes its JSON with all members that it would lose.
    /// </summary>
    public IGrainStorageSerializer GrainStorageSerializer { get; set; } = null!;

    /// <summary>
    /// Whether a state is stored although the serializer does not give one of its values back. The silo then logs an
    /// error. By default, the write fails.
    /// </summary>
    public bool AllowLossyWrites { get; set; }

    /// <summary>Time after its last write at which a state is deleted. Null: never.</summary>
    public TimeSpan? TimeToLive { get; set; }

    /// <summary>Whether states of 1 KiB and more are compressed.</summary>
    public bool Compress { get; set; }

    internal List<IndexDefinition> Indexes { get; } = [];

    /// <summary>Sets the <see cref="TimeToLive"/> of the states of one type.</summary>
    /// <returns>The same options.</returns>
    public LatticeGrainStorageOptions Expire<TState>(TimeSpan? timeToLive)
    {
        _timesToLive[typeof(TState)] = timeToLive;
        return this;
    }

    /// <summary>Adds an index for lookups by its name. With <see cref="AddIndex"/>, the compiler checks the types of lookups.</summary>
    /// <param name="name">Name of the index.</param>
    /// <param name="value">Returns the value of a state, from nothing else; null leaves the state out.</param>
    /// <param name="unique">Whether a write is rejected with <see cref="UniqueIndexException"/> if another state has its value.</param>
    /// <returns>The same options.</returns>
    public LatticeGrainStorageOptions Index<TState>(string name, Func<TState, IndexValue> value, bool unique = false)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(value);
        Indexes.Add(IndexDefinition.Of(name, value, unique));
        return this;
    }

    /// <summary>Adds a typed index. It changes in the same commit as a state.</summary>
    /// <returns>The same options.</returns>
    /// <exception cref="ArgumentException">The index is both unique and local.</exception>
    public LatticeGrainStorageOptions AddIndex<TState, TValue>(GrainIndex<TState, TValue> index)
    {
        ArgumentNullException.ThrowIfNull(index);
        if (index is { IsUnique: true, IsLocal: true })
        {
            throw new ArgumentException(
                $"The index '{index.Name}' cannot be both unique and local: one record has to decide who has a value. Remove IsLocal.",
                nameof(index)
            );
        }

        Indexes.Add(IndexDefinition.Of(index));
        return this;
    }

    internal TimeSpan? TimeToLiveOf(Type state) => _timesToLive.GetValueOrDefault(state, TimeToLive);

    /// <inheritdoc/>
    internal override void Validate()
    {
        base.Validate();
        foreach (TimeSpan timeToLive in _timesToLive.Values.Append(TimeToLive).OfType<TimeSpan>())
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(timeToLive, TimeSpan.FromMilliseconds(1), nameof(TimeToLive));
            ArgumentOutOfRangeException.ThrowIfGreaterThan(timeToLive, TimeSpan.FromDays(36_500), nameof(TimeToLive));
            if (MoveFrom is not null)
            {
                throw new ArgumentException("With MoveFrom, an expired state would be copied again. Set a time to live after the move.");
            }
        }

        if (Indexes.GroupBy(index => (index.State.Name, index.Name)).FirstOrDefault(same => same.Count() > 1)?.Key is var (type, name))
        {
            throw new ArgumentException($"The index '{name}' of {type} is declared twice.");
        }
    }
}
