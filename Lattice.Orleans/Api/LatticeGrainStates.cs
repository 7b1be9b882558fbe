using System.Data.Common;
using Lattice.Client;
using Lattice.Orleans.Indexes;
using Lattice.Orleans.States;
using Lattice.Orleans.Storage;

namespace Lattice.Orleans;

/// <summary>Result of copying the states of a former storage.</summary>
/// <param name="States">Number of its states that Lattice has now, including those that grains had copied.</param>
/// <param name="Unknown">Number of the states that are of other storages, or could not be copied.</param>
public sealed record CopiedStates(long States, long Unknown);

/// <summary>
/// Reads the states of a grain storage without activating their grains. It is a service of the silo, whose key is the name of the storage.
/// That of the default storage also has no key.
/// </summary>
public sealed class LatticeGrainStates
{
    private readonly LatticeGrainStorage _storage;
    private readonly LatticeMove _move;

    internal LatticeGrainStates(LatticeGrainStorage storage, LatticeMove move) => (_storage, _move) = (storage, move);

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
        ReadState stored = await States.ReadAsync(new StateId(kind.Name, grain), cancellation).ConfigureAwait(false);
        return await States.ToStoredAsync<TState>(stored, cancellation).ConfigureAwait(false);
    }

    /// <summary>Lists the stored states of a type, in the order of their grains' ids. It reads a page at a time.</summary>
    /// <param name="after">The <see cref="StoredState{TState}.Position"/> of an earlier result; null begins with the first.</param>
    /// <param name="cancellation">Ends the list.</param>
    public IAsyncEnumerable<StoredState<TState>> ListAsync<TState>(string? after = null, CancellationToken cancellation = default) =>
        States
            .ScanAsync(States.KindsOf(typeof(TState)).Select(kind => kind.Set), after, cancellation)
            .Select(
                async (ReadState state, CancellationToken token) =>
                    (await States.ToStoredAsync<TState>(state, token).ConfigureAwait(false))!
            );

    /// <summary>
    /// Delivers the stored states of a type, then <see cref="ChangeKind.Progress"/>, and then each change and further progress.
    /// A state of more than 1 MB is delivered as it is when the watch reads it, which may be after a later change.
    /// </summary>
    /// <param name="after">The token of an earlier change, after which the watch resumes. Null begins with the stored states.</param>
    /// <param name="cancellation">Ends the watch.</param>
    /// <exception cref="LatticeWatchExpiredException">The cluster no longer has the next changes. Begin again with null.</exception>
    public IAsyncEnumerable<StateChange<TState>> WatchAsync<TState>(WatchToken? after = null, CancellationToken cancellation = default) =>
        States.WatchAsync<TState>([.. States.KindsOf(typeof(TState)).Select(kind => kind.Set)], after, cancellation);

    /// <summary>Returns the lookups of a typed index.</summary>
    /// <exception cref="ArgumentException">The index was not added to this storage.</exception>
    public IndexLookup<TState, TValue> By<TState, TValue>(GrainIndex<TState, TValue> index)
    {
        ArgumentNullException.ThrowIfNull(index);
        IndexMonitor monitor = _storage.Indexes.Find(typeof(TState), index.Name);
        monitor.Index.Definition.RequireType(index.Encoding);
        if (monitor.Index.Definition.IsDescending != index.IsDescending)
        {
            throw new ArgumentException(
                $"The storage has the index {monitor.Index} in the opposite order. Add one index for each order.",
                nameof(index)
            );
        }

        return new IndexLookup<TState, TValue>(monitor, index.Encoding);
    }

    /// <summary>Finds the states that have a value in an index.</summary>
    /// <exception cref="ArgumentException">The index has values of another type.</exception>
    /// <exception cref="IndexIncompleteException">The index is not complete.</exception>
    public IAsyncEnumerable<StoredState<TState>> FindAsync<TState>(string index, IndexValue value, CancellationToken cancellation = default)
    {
        IndexMonitor monitor = _storage.Indexes.Find(typeof(TState), index);
        byte[] wanted = IndexLookup<TState, IndexValue>.Require(monitor.Index.Definition.Encode(value));
        return ReadEntriesAsync(new IndexReader<TState>(monitor) { IsOneValue = true }, monitor.Index.EntriesOf(wanted), cancellation);
    }

    /// <summary>Finds the states from one value of an index up to another, in the order of the values.</summary>
    /// <param name="index">Name of the index.</param>
    /// <param name="from">The first value; the default is no bound.</param>
    /// <param name="to">The end, which is excluded; the default is no bound.</param>
    /// <param name="cancellation">Ends the lookup.</param>
    /// <exception cref="ArgumentException">The index has values of another type.</exception>
    /// <exception cref="IndexIncompleteException">The index is not complete.</exception>
    public IAsyncEnumerable<StoredState<TState>> FindRangeAsync<TState>(
        string index,
        IndexValue from = default,
        IndexValue to = default,
        CancellationToken cancellation = default
    )
    {
        IndexMonitor monitor = _storage.Indexes.Find(typeof(TState), index);
        IndexDefinition definition = monitor.Index.Definition;
        return ReadEntriesAsync(
            new IndexReader<TState>(monitor),
            monitor.Index.EntriesBetween(definition.Encode(from), definition.Encode(to)),
            cancellation
        );
    }

    /// <summary>Returns whether an index is complete, and the progress of its build.</summary>
    public Task<IndexStatus> GetIndexStatusAsync<TState>(string index, CancellationToken cancellation = default) =>
        _storage.Indexes.Find(typeof(TState), index).GetStatusAsync(cancellation);

    /// <summary>Compares an index with all states and corrects it, while grains write.</summary>
    public Task<IndexCheck> CheckIndexAsync<TState>(string index, CancellationToken cancellation = default) =>
        _storage.Indexes.Find(typeof(TState), index).CheckAsync(cancellation);

    /// <summary>Copies all states from the ADO.NET storage of <see cref="LatticeGrainStorageOptions.MoveFrom"/>.</summary>
    /// <param name="database">An open connection to its database, from which the grains' keys are read.</param>
    /// <param name="cancellation">Ends the copy.</param>
    public Task<CopiedStates> CopyFromAdoNetAsync(DbConnection database, CancellationToken cancellation = default) =>
        _move.CopyIntoAsync(_storage, FormerStore.AdoNet(database), cancellation);

    /// <summary>Copies all states from the Redis storage of <see cref="LatticeGrainStorageOptions.MoveFrom"/>.</summary>
    /// <param name="keys">The keys <c>SERVICE/state/*</c> of its database. Others are ignored.</param>
    /// <param name="cancellation">Ends the copy.</param>
    public Task<CopiedStates> CopyFromRedisAsync(IAsyncEnumerable<string> keys, CancellationToken cancellation = default) =>
        _move.CopyIntoAsync(_storage, FormerStore.Redis(keys), cancellation);

    private static IAsyncEnumerable<StoredState<TState>> ReadEntriesAsync<TState>(
        IndexReader<TState> reader,
        KeyRange range,
        CancellationToken cancellation
    ) => reader.ReadAsync(range, cancellation).Select(found => found.State);
}
