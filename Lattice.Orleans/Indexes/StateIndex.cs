using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Indexes;

/// <summary>
/// The records of an index, below its <see cref="IndexKeys"/>. An entry has the key <c>entries/{VALUE}STATE/GRAIN</c>, or
/// only <c>entries/{VALUE}</c> in a unique index, and the value <c>STATE/GRAIN</c>. So the entries of one value share a slot.
/// In a local index, the key is <c>entries/=VALUE}STATE/GRAIN</c>, a zero byte, and the tag of the state's slot.
/// </summary>
internal sealed class StateIndex
{
    private readonly Lazy<StateSet[]> _localKinds;
    private readonly Func<StateKind[]> _kindsOfSilo;
    private volatile Place _place;

    public StateIndex(IndexDefinition definition, string storage, StateRecords states, Func<StateKind[]> kindsOfSilo)
    {
        (Definition, States, _kindsOfSilo) = (definition, states, kindsOfSilo);
        Folder = $"{(definition.IsUnique ? Folders.UniqueIndexes : Folders.Indexes)}/";
        DeclaredName = Encoding.UTF8.GetString(RecordKey.Prefix(storage, definition.State.Name, definition.Name));
        _localKinds = new(() => [.. states.Kinds.Where(kind => kind.State == definition.State).Select(kind => kind.Set)]);
        _place = PlaceOf(Folder + DeclaredName, layout: null);
    }

    public IndexDefinition Definition { get; }

    public StateRecords States { get; }

    /// <summary>The beginning of the ids that it can have.</summary>
    public string Folder { get; }

    /// <summary>Its name as in <see cref="IndexLayout.Names"/>.</summary>
    public string DeclaredName { get; }

    /// <summary>The index of the layout that this silo follows; null if it has found none.</summary>
    public IndexLayout? Layout => _place.Layout;

    public IndexKeys Keys => _place.Keys;

    /// <summary>Prefix of the entries of this definition.</summary>
    public byte[] Entries => _place.Entries;

    /// <summary>The indexed states of this silo's grain classes.</summary>
    public StateSet[] LocalKinds => _localKinds.Value;

    /// <summary>The states that this silo has with another class, or in another storage.</summary>
    public IEnumerable<string> OtherKinds => _kindsOfSilo().Select(kind => kind.Set).Except(LocalKinds).Select(kind => kind.ToString());

    /// <inheritdoc cref="AnnouncedIndex.DisagreesWith"/>
    public string? DisagreesWith { get; set; }

    /// <summary>The mean size of the states that a lookup has read last. Before the first one, they count as large.</summary>
    public double UsualStateBytes { get; set; } = double.PositiveInfinity;

    public void Follow(IndexLayout? layout) => _place = PlaceOf(layout?.Id ?? Folder + DeclaredName, layout);

    /// <summary>Reads the states in the index. Some kinds of them may be hosted only by other silos.</summary>
    public IAsyncEnumerable<ReadState> ScanStatesAsync(string? after, CancellationToken cancellation)
    {
        IEnumerable<string> others = (Layout?.Kinds ?? []).Except(LocalKinds.Select(kind => kind.ToString()));
        return States.ScanAsync([.. LocalKinds, .. others.Select(StateSet.Parse)], after, cancellation);
    }

    public KeyRange EntriesOf(byte[] value) => KeyRange.Prefix((byte[])[.. StartOf(value), (byte)'}']);

    public KeyRange EntriesStartingWith(byte[] value) => KeyRange.Prefix(StartOf(value));

    /// <summary>The keys of the entries from one value to a greater one, exclusive. Null is no bound.</summary>
    public KeyRange EntriesBetween(byte[]? from, byte[]? to)
    {
        KeyRange all = KeyRange.Prefix(Entries);
        return Definition.IsDescending
            ? new KeyRange(to is null ? all.From : EntriesOf(to).To, from is null ? all.To : EntriesOf(from).To)
            : new KeyRange(from is null ? all.From : EntriesOf(from).From, to is null ? all.To : EntriesOf(to).From);
    }

    /// <summary>Returns the key of a state's entry; null if it has none.</summary>
    /// <exception cref="InvalidOperationException">The application's function has thrown.</exception>
    public byte[]? EntryOf(StateId id, object? state) =>
        state is not null && ValueOf(id, state) is { } value ? [.. StartOf(value), (byte)'}', .. EndOf(id)] : null;

    /// <inheritdoc cref="EntryOf"/>
    public async ValueTask<byte[]?> EntryOfAsync(ReadState state, CancellationToken cancellation) =>
        EntryOf(state.Id, await StateOfAsync(state, cancellation).ConfigureAwait(false));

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

    /// <inheritdoc cref="StoredEntryOf"/>
    public async ValueTask<byte[]?> StoredEntryOfAsync(ReadState state, CancellationToken cancellation) =>
        StoredEntryOf(state.Id, await StateOfAsync(state, cancellation).ConfigureAwait(false));

    /// <summary>Whether a stored state has an entry.</summary>
    public async ValueTask<bool> HasEntryAsync(ReadState state, ReadOnlyMemory<byte> entry, CancellationToken cancellation) =>
        (await StoredEntryOfAsync(state, cancellation).ConfigureAwait(false)).AsSpan().SequenceEqual(entry.Span);

    /// <summary>An entry must not expire before its state, whose group has another clock. That may run a sixteenth slower.</summary>
    public static Operation Put(byte[] entry, StateId id, TimeSpan? timeToLive) =>
        Operation.Put(entry, id.Encode(), timeToLive + (timeToLive / 15) + TimeSpan.FromMinutes(1));

    /// <summary>Reads the state that an entry names. Its grain class may have been removed. Null if the entry is damaged.</summary>
    public async Task<ReadState?> ReadOwnerAsync(LatticeRecord entry, CancellationToken cancellation) =>
        (StateSet.Decode(LocalKinds, entry.Value.Span) ?? StateId.Parse(entry.Text)) is { } id
            ? await States.ReadAsync(id, cancellation).ConfigureAwait(false)
            : null;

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
        return owner is { } other && !await HasEntryAsync(other, entry, cancellation).ConfigureAwait(false)
            ? [unchanged, States.IsUnchanged(other)]
            : throw new UniqueIndexException(
                Definition.Name,
                owner?.Id.Grain ?? default,
                $"The grain {id.Grain} has the same value in the unique index '{Definition.Name}' as "
                    + $"{owner?.Id.Grain.ToString() ?? present.Text}. Nothing was written."
            );
    }

    public override string ToString() => Definition.ToString();

    /// <summary>Replaces the opening brace, which would begin a tag, and the letter before it. The order of the values stays.</summary>
    private static byte[] WithoutTag(byte[] text) =>
        text.AsSpan().ContainsAny("z{"u8)
            ? [.. text.SelectMany(next => next is (byte)'z' or (byte)'{' ? [(byte)'z', (byte)(next - 'z' + 1)] : new[] { next })]
            : text;

    private Place PlaceOf(string id, IndexLayout? layout)
    {
        var keys = IndexKeys.Of(States.Service, id);
        return new Place(layout, keys, [.. keys.Entries, Definition.IsLocal ? (byte)'=' : (byte)'{']);
    }

    private byte[] StartOf(byte[] value)
    {
        // Scans only go forward, so a descending index inverts the bytes.
        byte[] ordered = Definition.IsDescending ? Array.ConvertAll(value, b => (byte)~b) : value;
        return [.. Entries, .. Definition.IsLocal ? WithoutTag(ordered) : ordered];
    }

    private byte[] EndOf(StateId id) =>
        Definition.IsUnique ? []
        : Definition.IsLocal ? [.. WithoutTag(id.Encode()), 0, .. SlotTags.Beside(States.KeyOf(id))]
        : id.Encode();

    private ValueTask<object?> StateOfAsync(ReadState state, CancellationToken cancellation) =>
        state.Bytes is null ? default : Definition.Deserialize(States, state, cancellation);

    private byte[]? ValueOf(StateId id, object state)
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

    private sealed record Place(IndexLayout? Layout, IndexKeys Keys, byte[] Entries);
}
