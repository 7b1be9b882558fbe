using System.Data.Common;
using System.Runtime.CompilerServices;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Orleans.Indexes;
using Lattice.Orleans.States;
using Lattice.Orleans.Storage;

namespace Lattice.Orleans;

/// <summary>A copy of a grain's stored state.</summary>
/// <param name="Grain">The grain.</param>
/// <param name="State">Its state.</param>
/// <param name="ExpiresAt">When it is deleted; null: never.</param>
/// <param name="Position">Continues <see cref="LatticeGrainStates.ListAsync"/> after this state.</param>
public sealed record StoredState<TState>(GrainId Grain, TState State, DateTimeOffset? ExpiresAt, string Position);

/// <summary>Result of copying the states of a former storage.</summary>
/// <param name="States">Number of its states that Lattice has now, including those that grains had copied.</param>
/// <param name="Unknown">Number of the states that were not copied, because no grain class has such a state in this storage.</param>
public sealed record CopiedStates(long States, long Unknown);

/// <summary>
/// Reads the states of a grain storage without activating their grains. It is a service of the silo, whose key is the name of the storage.
/// That of the default storage also has no key.
/// </summary>
public sealed class LatticeGrainStates
{
    // The states of this many entries are read concurrently.
    private const int PageSize = 64;

    private readonly LatticeGrainStorage _storage;
    private readonly IndexBuilds _indexes;

    internal LatticeGrainStates(LatticeGrainStorage storage, IndexBuilds indexes) => (_storage, _indexes) = (storage, indexes);

    private StateRecords States => _storage.States;

    /// <summary>Reads the state of a grain, which has one of this type. Returns null if none is stored.</summary>
    public async Task<StoredState<TState>?> ReadAsync<TState>(GrainId grain, CancellationToken cancellation = default)
    {
        StateKind kind = Array.FindAll(States.KindsOf(typeof(TState)), kind => kind.Grain == grain.Type) is [var only]
            ? only
            : throw new ArgumentException(
                $"The grain {grain} does not have exactly one state of the type {typeof(TState)}.",
                nameof(grain)
            );
        return Decode<TState>(await States.ReadAsync(new StateId(kind.Name, grain), cancellation).ConfigureAwait(false));
    }

    /// <summary>Lists the stored states of a type, in the order of their grains' ids. It reads a page at a time.</summary>
    /// <param name="after">The <see cref="StoredState{TState}.Position"/> of an earlier result; null begins with the first.</param>
    /// <param name="cancellation">Ends the list.</param>
    public IAsyncEnumerable<StoredState<TState>> ListAsync<TState>(string? after = null, CancellationToken cancellation = default) =>
        States.ScanAsync(typeof(TState), after, cancellation).Select(state => Decode<TState>(state)!);

    /// <summary>Finds the states that have a value in an index.</summary>
    /// <exception cref="IndexIncompleteException">The index is not complete.</exception>
    public IAsyncEnumerable<StoredState<TState>> FindAsync<TState>(string index, IndexValue value, CancellationToken cancellation = default)
    {
        IndexBuild build = _indexes.Find(typeof(TState), index);
        return value.Text is null
            ? throw new ArgumentNullException(nameof(value), "States without a value are not in the index.")
            : ReadEntriesAsync<TState>(build, KeyRange.Prefix(build.Index.StartOf(value)), cancellation);
    }

    /// <summary>Finds the states from one value of an index up to another, in the order of the values.</summary>
    /// <param name="index">Name of the index.</param>
    /// <param name="from">The first value; the default is no bound.</param>
    /// <param name="to">The end, which is excluded; the default is no bound.</param>
    /// <param name="cancellation">Ends the lookup.</param>
    /// <exception cref="IndexIncompleteException">The index is not complete.</exception>
    public IAsyncEnumerable<StoredState<TState>> FindRangeAsync<TState>(
        string index,
        IndexValue from = default,
        IndexValue to = default,
        CancellationToken cancellation = default
    )
    {
        IndexBuild build = _indexes.Find(typeof(TState), index);
        return ReadEntriesAsync<TState>(build, build.Index.RangeOf(from, to), cancellation);
    }

    /// <summary>Returns whether an index is complete, and the progress of its build.</summary>
    public Task<IndexStatus> GetIndexStatusAsync<TState>(string index, CancellationToken cancellation = default) =>
        _indexes.Find(typeof(TState), index).GetStatusAsync(cancellation);

    /// <summary>Compares an index with all states and corrects it, while grains write.</summary>
    public Task<IndexCheck> CheckIndexAsync<TState>(string index, CancellationToken cancellation = default) =>
        new IndexRepair(_indexes.Find(typeof(TState), index).Index).CheckAsync(cancellation);

    /// <summary>Copies all states from the ADO.NET storage of <see cref="LatticeGrainStorageOptions.MoveFrom"/>.</summary>
    /// <param name="database">An open connection to its database, from which the grains' keys are read.</param>
    /// <param name="cancellation">Ends the copy.</param>
    public Task<CopiedStates> CopyFromAdoNetAsync(DbConnection database, CancellationToken cancellation = default) =>
        new FormerStates(_storage).CopyAsync(database, cancellation);

    /// <summary>Copies all states from the Redis storage of <see cref="LatticeGrainStorageOptions.MoveFrom"/>.</summary>
    /// <param name="keys">The keys <c>SERVICE/state/*</c> of its database. Others are ignored.</param>
    /// <param name="cancellation">Ends the copy.</param>
    public Task<CopiedStates> CopyFromRedisAsync(IAsyncEnumerable<string> keys, CancellationToken cancellation = default) =>
        new FormerStates(_storage).CopyAsync(keys, cancellation);

    private StoredState<TState>? Decode<TState>(ReadState state) =>
        state.Bytes is not null
            ? new(state.Id.Grain, States.Deserialize<TState>(state), state.Record!.ExpiresAt, StateRecords.PositionOf(state.Id))
            : null;

    private async IAsyncEnumerable<StoredState<TState>> ReadEntriesAsync<TState>(
        IndexBuild build,
        KeyRange range,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        await build.RequireCompleteAsync(cancellation).ConfigureAwait(false);
        ILatticeClient lattice = await States.ConnectAsync().ConfigureAwait(false);
        await foreach (
            ScannedRecord[] page in lattice
                .ScanAsync(range.From, range.To, cancellation: cancellation)
                .Chunk(PageSize)
                .ConfigureAwait(false)
        )
        {
            ReadState?[] owners = await Task.WhenAll(page.Select(entry => build.Index.ReadOwnerAsync(entry.Record, cancellation)))
                .ConfigureAwait(false);
            foreach ((ScannedRecord entry, ReadState? owner) in page.Zip(owners))
            {
                // The state may have changed or expired since its entry was read.
                if (
                    owner is { } read
                    && Decode<TState>(read) is { } found
                    && build.Index.StoredEntryOf(read.Id, found.State).AsSpan().SequenceEqual(entry.Key.Span)
                )
                {
                    yield return found;
                }
            }
        }
    }
}
