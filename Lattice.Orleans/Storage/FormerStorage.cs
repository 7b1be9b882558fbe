using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Erasures;
using Lattice.Grains.Requests;
using Lattice.Orleans.Indexes;
using Lattice.Orleans.Json;
using Lattice.Orleans.States;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Lattice.Orleans.Storage;

/// <summary>How a state in Lattice relates to that in the former storage.</summary>
internal enum CopyStatus
{
    NotInFormer,
    ClearedInFormer,
    Copied,
    NotCopied,
    ChangedInFormer,
    Unfaithful,

    /// <summary>The states differ, and there is no receipt.</summary>
    Unrelated,
}

/// <summary>Copies single states from the storage of <see cref="LatticeGrainStorageOptions.MoveFrom"/>, and compares them.</summary>
internal sealed class FormerStorage(
    string storage,
    Lazy<IGrainStorage> provider,
    LatticeGrainStorageOptions options,
    StateRecords states,
    StorageIndexes indexes,
    IActivatorProvider activators
)
{
    private readonly byte[] _finished = MoveMarks.Finished(states.Service, storage);
    private volatile bool _hasBegun;

    public string Name => options.MoveFrom!;

    public CopyReceipts Receipts { get; } = new(states);

    /// <summary>Reads a state from Lattice. If only the former storage has it, it is copied first.</summary>
    public async Task<ReadState> ReadOrCopyAsync<T>(StateId id, CancellationToken cancellation)
    {
        ReadState stored = await states.ReadAsync(id, cancellation).ConfigureAwait(false);
        if (stored.Record is not null)
        {
            return stored;
        }

        await NoteBeginAsync(cancellation).ConfigureAwait(false);
        if (await ReadAsync<T>(id, cancellation).ConfigureAwait(false) is not { RecordExists: true } former)
        {
            return stored;
        }

        await CopyAsync(id, former, cancellation).ConfigureAwait(false);
        return await states.ReadAsync(id, cancellation).ConfigureAwait(false);
    }

    /// <param name="id">The state.</param>
    /// <param name="copies">Whether to copy the state first if Lattice does not have it.</param>
    /// <param name="cancellation">Ends the comparison.</param>
    public async Task<CopyStatus> CompareAsync<T>(StateId id, bool copies, CancellationToken cancellation)
    {
        GrainState<T> former = await ReadAsync<T>(id, cancellation).ConfigureAwait(false);
        ReadState stored = await states.ReadAsync(id, cancellation).ConfigureAwait(false);
        if (copies && former.RecordExists && stored.Record is null)
        {
            await CopyAsync(id, former, cancellation).ConfigureAwait(false);
            stored = await states.ReadAsync(id, cancellation).ConfigureAwait(false);
        }

        // A cleared state keeps an ETag.
        CopyStatus absent = former.ETag is null ? CopyStatus.NotInFormer : CopyStatus.ClearedInFormer;
        if (stored.Record is null)
        {
            return former.RecordExists ? CopyStatus.NotCopied : absent;
        }

        CopyReceipt? receipt = await Receipts.ReadAsync(id, cancellation).ConfigureAwait(false);
        if (!former.RecordExists)
        {
            return receipt is null || stored.Bytes is null ? absent : CopyStatus.ChangedInFormer;
        }

        if (receipt is not null && receipt.ETag == former.ETag)
        {
            return receipt.IsFaithful ? CopyStatus.Copied : CopyStatus.Unfaithful;
        }

        if (stored.Bytes is { } bytes && IsSame(former.State, bytes))
        {
            return CopyStatus.Copied;
        }

        return receipt is null ? CopyStatus.Unrelated : CopyStatus.ChangedInFormer;
    }

    public async Task<bool> IsFinishedAsync(CancellationToken cancellation)
    {
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        return await lattice.GetAsync(_finished, cancellation: cancellation).ConfigureAwait(false) is not null;
    }

    public async Task SetFinishedAsync(bool isFinished, CancellationToken cancellation)
    {
        if (await IsFinishedAsync(cancellation).ConfigureAwait(false) == isFinished)
        {
            return;
        }

        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        Operation write = isFinished ? Operation.Put(_finished, "1"u8.ToArray()) : Operation.Delete(_finished);
        await lattice.ExecuteAsync(new Command([], [write]), cancellation).ConfigureAwait(false);
    }

    /// <summary>From now on, a silo without <c>MoveFrom</c> refuses the states that Lattice lacks, until the move is finished.</summary>
    public async Task NoteBeginAsync(CancellationToken cancellation)
    {
        if (_hasBegun)
        {
            return;
        }

        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        byte[] key = MoveMarks.Begun(states.Service, storage);

        // A silo that starts later needs no write for this, which full disks or a quota would refuse.
        if (await lattice.GetAsync(key, cancellation: cancellation).ConfigureAwait(false) is null)
        {
            await lattice.PutAsync(key, Encoding.UTF8.GetBytes(Name), cancellation: cancellation).ConfigureAwait(false);
        }

        _hasBegun = true;
    }

    private async Task<GrainState<T>> ReadAsync<T>(StateId id, CancellationToken cancellation)
    {
        var former = new GrainState<T>(activators.GetActivator<T>().Create());
        await provider.Value.ReadStateAsync(id.Name, id.Grain, former).WaitAsync(cancellation).ConfigureAwait(false);
        return former.RecordExists && await IsErasedAsync(id.Grain, cancellation).ConfigureAwait(false)
            ? new GrainState<T>(activators.GetActivator<T>().Create())
            : former;
    }

    private async Task<bool> IsErasedAsync(GrainId grain, CancellationToken cancellation)
    {
        var marks = new ErasureMarks(await states.ConnectAsync().ConfigureAwait(false), states.Service);
        return await marks.ExistsAsync(ErasedData.OfGrain(states.Service, $"{grain}"), cancellation).ConfigureAwait(false);
    }

    /// <summary>Does nothing if another activation was faster.</summary>
    private async Task CopyAsync<T>(StateId id, GrainState<T> former, CancellationToken cancellation)
    {
        WrittenState written = states.Serializer.WriteChecked(former.State, id.Grain);
        await states.Serializer.RequireRegisteredAsync(written.Classes, cancellation).ConfigureAwait(false);
        ReadOnlyMemory<byte> bytes = written.Bytes.ToMemory();
        byte[] key = states.KeyOf(id);
        Operation receipt = Receipts.Put(id, new CopyReceipt(id.Name, id.Grain.ToString(), former.ETag, IsSame(former.State, bytes)));
        var copy = new Command([Condition.IsAbsent(key)], [.. states.Parts.Write(key, bytes, options.Compress).Writes, receipt]);
        StateIndex[] own = indexes.Of(typeof(T));
        await indexes.Layout.RequireAnnouncedAsync(cancellation).ConfigureAwait(false);
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        try
        {
            object? copied = own is [] ? null : states.Serializer.Deserialize<T>(written.Bytes);
            EntryChange[] entries =
            [
                .. own.SelectMany(index =>
                    EntryChange.Between(index, id, before: null, index.EntryOf(id, copied), timeToLive: null, renews: false)
                ),
            ];
            await StateCommit.ExecuteAsync(lattice, copy, entries, items: [], indexes.Time, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (own.Length > 0 && (e is UniqueIndexException || IndexRepair.IsCausedByState(e)))
        {
            // An index must not keep a grain from its state. The next build names the state as its obstacle.
            Operation[] resets = [.. own.Select(index => Operation.Delete(index.Keys.Progress))];
            await lattice.ExecuteAsync(new Command(copy.Conditions, [.. copy.Operations, .. resets]), cancellation).ConfigureAwait(false);
        }
    }

    private bool IsSame<T>(T former, ReadOnlyMemory<byte> copy)
    {
        T read = states.Serializer.Deserialize<T>(new BinaryData(copy));
        if (Fingerprint(former) is { } expected && expected == Fingerprint(read))
        {
            return true;
        }

        // Fields that get a new value with each read, or cannot be compared, leave only the serialized states to compare.
        bool isComparable = Fingerprint(read) is { } first && first == Fingerprint(states.Serializer.Deserialize<T>(new BinaryData(copy)));
        return !isComparable && Serialize(former).SequenceEqual(Serialize(read));

        ReadOnlySpan<byte> Serialize(T state) => states.Serializer.Serialize(state).ToMemory().Span;
    }

    private static string? Fingerprint(object? state)
    {
        try
        {
            return StateFingerprint.Of(state);
        }
        catch (NotSupportedException)
        {
            return null;
        }
    }
}
