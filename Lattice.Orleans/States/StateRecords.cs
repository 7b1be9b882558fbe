using System.Runtime.CompilerServices;
using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Commits;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Serializers;

namespace Lattice.Orleans.States;

/// <summary>Identifies a grain's state within a service.</summary>
internal readonly record struct StateId(string Name, GrainId Grain)
{
    /// <summary><c>STATE/TYPE/KEY</c>, as in the state's key unless that is too long.</summary>
    public byte[] Encode() => [.. RecordKey.Prefix(Name), .. Grain.Type.AsSpan(), (byte)'/', .. Grain.Key.AsSpan()];

    /// <summary>Reverses <see cref="Encode"/> for a grain type without a slash. Returns null for other texts.</summary>
    public static StateId? Parse(string text) =>
        text.Split('/', 2) is [var name, var rest] && GrainId.TryParse(rest, out GrainId grain)
            ? new(Uri.UnescapeDataString(name), grain)
            : null;
}

/// <summary>A state as it was read.</summary>
/// <param name="Id">The state.</param>
/// <param name="Record">Its first record; null if there is none.</param>
/// <param name="Bytes">The serialized state; null if there is none, or it was cleared.</param>
internal readonly record struct ReadState(StateId Id, LatticeRecord? Record, ReadOnlyMemory<byte>? Bytes);

/// <summary>Reads the states of one storage: <c>SERVICE/state/STATE/GRAIN</c>.</summary>
internal sealed class StateRecords(
    string service,
    Func<ValueTask<ILatticeClient>> connect,
    StateSerializer serializer,
    Lazy<StateKind[]> kinds
)
{
    private readonly byte[] _prefix = RecordKey.Prefix(service, Folders.States);

    public string Service => service;

    public StateSerializer Serializer => serializer;

    public StateParts Parts { get; } = new(RecordKey.Prefix(service, Folders.StateParts));

    public ValueTask<ILatticeClient> ConnectAsync() => connect();

    public byte[] KeyOf(StateId id) => GrainKeys.Of(_prefix, id.Grain, id.Name);

    public IEnumerable<StateKind> Kinds => kinds.Value;

    /// <exception cref="InvalidOperationException">There is none.</exception>
    public StateKind[] KindsOf(Type state) =>
        Array.FindAll(kinds.Value, kind => kind.State == state) is [_, ..] found
            ? found
            : throw new InvalidOperationException(
                $"No grain class of this silo has a state of the type {state} in this storage. {StateKind.Requirements}"
            );

    /// <summary>Returns null if the state does not exist.</summary>
    public async ValueTask<StoredState<T>?> ToStoredAsync<T>(ReadState state, CancellationToken cancellation) =>
        state.Bytes is null
            ? null
            : new(
                state.Id.Grain,
                await DeserializeAsync<T>(state, cancellation).ConfigureAwait(false),
                state.Record!.ExpiresAt,
                PositionOf(state.Id)
            );

    /// <summary>Deserializes a state that exists, for a caller that reads many and has to learn which one fails.</summary>
    public async ValueTask<T> DeserializeAsync<T>(ReadState state, CancellationToken cancellation)
    {
        try
        {
            return await serializer.ReadAsync<T>(new BinaryData(state.Bytes!.Value), cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not (LatticeException or OperationCanceledException))
        {
            throw new InvalidOperationException(
                $"The state '{state.Id.Name}' of the grain {state.Id.Grain} cannot be read as {typeof(T).Name}. Correct the class or the "
                    + $"record. A list continues after the position '{PositionOf(state.Id)}'. {e.Message}",
                e
            );
        }
    }

    /// <summary>The condition that a state is as it was read.</summary>
    public Condition IsUnchanged(ReadState state) => StateETag.Of(state.Record).Matches(KeyOf(state.Id));

    public async Task<ReadState> ReadAsync(StateId id, CancellationToken cancellation)
    {
        ILatticeClient lattice = await connect().ConfigureAwait(false);
        (LatticeRecord? record, ReadOnlyMemory<byte>? bytes) = await Parts
            .ReadAsync(lattice, KeyOf(id), cancellation)
            .ConfigureAwait(false);
        return new ReadState(id, record, bytes);
    }

    /// <summary>Reads the states that exist, page by page, after the <see cref="PositionOf"/> one of them.</summary>
    public async IAsyncEnumerable<ReadState> ScanAsync(
        IEnumerable<StateSet> sets,
        string? after,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        ILatticeClient lattice = await connect().ConfigureAwait(false);
        byte[] first = after is null ? _prefix : [.. _prefix, .. Encoding.UTF8.GetBytes(after), 0];
        foreach (StateSet set in sets.OrderBy(set => Encoding.Latin1.GetString(set.Start), StringComparer.Ordinal))
        {
            KeyRange range = KeyRange.Prefix((byte[])[.. _prefix, .. set.Start]);
            ReadOnlyMemory<byte> from = range.From.Span.SequenceCompareTo(first) > 0 ? range.From : first;
            if (from.Span.SequenceCompareTo(range.To.Span) >= 0)
            {
                continue;
            }

            await foreach (ScannedRecord found in lattice.ScanAsync(from, range.To, cancellation: cancellation).ConfigureAwait(false))
            {
                byte[] key = found.Key.ToArray();
                (LatticeRecord? record, ReadOnlyMemory<byte>? bytes) = await Parts
                    .ReadAsync(lattice, key, found.Record, cancellation)
                    .ConfigureAwait(false);
                if (bytes is not null)
                {
                    yield return new ReadState(StateSet.Decode([set], key.AsSpan(_prefix.Length))!.Value, record, bytes);
                }
            }
        }
    }

    /// <summary>Delivers the changes of the states in some sets. Without a token, it begins with the present states.</summary>
    public async IAsyncEnumerable<StateChange<T>> WatchAsync<T>(
        StateSet[] sets,
        WatchToken? after,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        ILatticeClient lattice = await connect().ConfigureAwait(false);
        KeyRange[] ranges =
        [
            .. sets.Select(set => KeyRange.Prefix((byte[])[.. _prefix, .. set.Start])).OrderBy(range => range.From, KeyComparer.Instance),
        ];
        var all = new KeyRange(ranges[0].From, ranges[^1].To);
        IAsyncEnumerable<Change> changes = after is null
            ? lattice.SnapshotAndWatchAsync(all, WatchOptions.ReportProgress, cancellation)
            : lattice.WatchAsync(all, after, WatchOptions.ReportProgress, cancellation);
        await foreach (Change change in changes.ConfigureAwait(false))
        {
            if (change.Kind == ChangeKind.Progress)
            {
                yield return new StateChange<T>(change.Kind, Grain: default, Stored: null, change.Token);
            }
            else if (StateSet.Decode(sets, change.Key.Span[_prefix.Length..]) is { } id)
            {
                (LatticeRecord? record, ReadOnlyMemory<byte>? bytes) = await Parts
                    .ReadAsync(lattice, change.Key.ToArray(), change.Record, cancellation)
                    .ConfigureAwait(false);
                StoredState<T>? stored = await ToStoredAsync<T>(new ReadState(id, record, bytes), cancellation).ConfigureAwait(false);
                bool isCleared = change.Kind == ChangeKind.Put && stored is null;
                yield return new StateChange<T>(isCleared ? ChangeKind.Delete : change.Kind, id.Grain, stored, change.Token);
            }
        }
    }

    public static string PositionOf(StateId id) => Encoding.UTF8.GetString(id.Encode());
}
