using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Indexes;

/// <summary>An index as the application has declared it.</summary>
/// <param name="State">Type of the states.</param>
/// <param name="Name">Name of the index.</param>
/// <param name="IsUnique">Whether a value has at most one state.</param>
/// <param name="ValueOf">Returns the value of a state, which is not null.</param>
/// <param name="Deserialize">Returns the state of stored bytes.</param>
internal sealed record IndexDefinition(
    Type State,
    string Name,
    bool IsUnique,
    Func<object, IndexValue> ValueOf,
    Func<StateRecords, ReadState, object?> Deserialize
);

/// <summary>
/// The records of an index, below <c>SERVICE/indexes/STORAGE/TYPE/NAME/</c>. An entry has the key <c>entries/{VALUE}STATE/GRAIN</c>, or
/// only <c>entries/{VALUE}</c> in a unique index, and the value <c>STATE/GRAIN</c>. So the entries of one value share a slot.
/// </summary>
internal sealed class StateIndex
{
    private readonly byte[] _entries;

    public StateIndex(IndexDefinition definition, string service, string storage, StateRecords states)
    {
        (Definition, States) = (definition, states);
        Prefix = RecordKey.Prefix(
            service,
            definition.IsUnique ? "unique-indexes" : "indexes",
            storage,
            definition.State.Name,
            definition.Name
        );
        _entries = [.. Prefix, .. "entries/{"u8];
    }

    public IndexDefinition Definition { get; }

    public StateRecords States { get; }

    public byte[] Prefix { get; }

    /// <summary>The keys of the entries from one value to another, exclusive. Null is no bound.</summary>
    public KeyRange RangeOf(IndexValue from, IndexValue to) =>
        new(from.Text is null ? _entries : StartOf(from), to.Text is null ? KeyRange.Prefix(_entries).To : StartOf(to));

    public byte[] StartOf(IndexValue value) => [.. _entries, .. value.Encode(), (byte)'}'];

    /// <summary>Returns the key of a state's entry; null if it has none.</summary>
    /// <exception cref="InvalidOperationException">The application's function has thrown.</exception>
    public byte[]? EntryOf(StateId id, object? state) =>
        state is not null && ValueOf(id, state) is { Text: not null } value
            ? [.. StartOf(value), .. Definition.IsUnique ? [] : id.Encode()]
            : null;

    /// <inheritdoc cref="EntryOf(StateId, object?)"/>
    public byte[]? EntryOf(ReadState state) => EntryOf(state.Id, StateOf(state));

    /// <summary>
    /// Returns the entry that a stored state can have. One from before the index may be impossible to index, and so has none. The build
    /// names it as its obstacle, and its grain has to be able to correct it.
    /// </summary>
    public byte[]? StoredEntryOf(StateId id, object? state)
    {
        try
        {
            return EntryOf(id, state);
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    /// <inheritdoc cref="StoredEntryOf(StateId, object?)"/>
    public byte[]? StoredEntryOf(ReadState state) => StoredEntryOf(state.Id, StateOf(state));

    /// <summary>An entry must not expire before its state, whose group has another clock. That may run a sixteenth slower.</summary>
    public static Operation Put(byte[] entry, StateId id, TimeSpan? timeToLive) =>
        Operation.Put(entry, id.Encode(), timeToLive + (timeToLive / 15) + TimeSpan.FromMinutes(1));

    /// <summary>Reads the state that an entry names. Null if that is no state of this silo's grain classes.</summary>
    public async Task<ReadState?> ReadOwnerAsync(LatticeRecord entry, CancellationToken cancellation) =>
        States.Decode(Definition.State, entry.Value.Span) is { } id ? await States.ReadAsync(id, cancellation).ConfigureAwait(false) : null;

    /// <summary>Returns the conditions under which a state may write an entry that was read.</summary>
    /// <exception cref="UniqueIndexException">Another state has the value.</exception>
    public async Task<Condition[]> ClaimAsync(byte[] entry, LatticeRecord? present, StateId id, CancellationToken cancellation)
    {
        Condition unchanged = present is null ? Condition.IsAbsent(entry) : Condition.HasValue(entry, present.Value);
        if (present is null || present.Value.Span.SequenceEqual(id.Encode()))
        {
            return [unchanged];
        }

        // The entry may be left over from a state that has expired, or that was changed without the index.
        ReadState? owner = await ReadOwnerAsync(present, cancellation).ConfigureAwait(false);
        return owner is { } other && !StoredEntryOf(other).AsSpan().SequenceEqual(entry)
            ? [unchanged, States.IsUnchanged(other)]
            : throw new UniqueIndexException(
                Definition.Name,
                owner?.Id.Grain ?? default,
                $"The grain {id.Grain} has the same value in the unique index '{Definition.Name}' as {present.Text}. Nothing was written."
            );
    }

    public override string ToString() => $"'{Definition.Name}' of {Definition.State.Name}";

    private object? StateOf(ReadState state) => state.Bytes is null ? null : Definition.Deserialize(States, state);

    private IndexValue ValueOf(StateId id, object state)
    {
        try
        {
            return Definition.ValueOf(state);
        }
        catch (Exception e)
        {
            throw new InvalidOperationException(
                $"The function of the index {this} throws for the grain {id.Grain}: {e.Message} Let it return null for such a state.",
                e
            );
        }
    }
}
