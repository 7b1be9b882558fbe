using Lattice.Orleans.Indexes;

namespace Lattice.Orleans;

/// <summary>An end of a range. A value is converted to it; the default is an open end.</summary>
public readonly struct IndexBound<TValue>
{
    private IndexBound(TValue value) => Value = value;

    internal object? Value { get; }

    /// <summary>Converts a value. Null is an open end.</summary>
    public static implicit operator IndexBound<TValue>(TValue value) => new(value);
}

/// <summary>Finds states by a typed index. Results are in the order of the index, then in that of the grains.</summary>
public sealed class IndexLookup<TState, TValue>
{
    private readonly IndexMonitor _monitor;
    private readonly IndexEncoding _encoding;

    internal IndexLookup(IndexMonitor monitor, IndexEncoding encoding) => (_monitor, _encoding) = (monitor, encoding);

    /// <summary>Finds the states that have a value.</summary>
    /// <param name="value">The value.</param>
    /// <param name="after">The <see cref="StoredState{TState}.Position"/> of a result from this index; null begins with the first.</param>
    /// <param name="cancellation">Ends the lookup.</param>
    /// <exception cref="IndexIncompleteException">The index is not complete.</exception>
    public IAsyncEnumerable<StoredState<TState>> FindAsync(TValue value, string? after = null, CancellationToken cancellation = default) =>
        new IndexReader<TState>(_monitor) { IsOneValue = true }.ReadAfterAsync(
            _monitor.Index.EntriesOf(Require(_encoding.Encode(value))),
            after,
            cancellation
        );

    /// <summary>Finds the states whose values are in a range.</summary>
    /// <param name="from">The least value, also in a descending index.</param>
    /// <param name="to">All values are less than this one.</param>
    /// <param name="after">The <see cref="StoredState{TState}.Position"/> of a result from this index; null begins with the first.</param>
    /// <param name="cancellation">Ends the lookup.</param>
    /// <exception cref="IndexIncompleteException">The index is not complete.</exception>
    public IAsyncEnumerable<StoredState<TState>> FindRangeAsync(
        IndexBound<TValue> from = default,
        IndexBound<TValue> to = default,
        string? after = null,
        CancellationToken cancellation = default
    ) => new IndexReader<TState>(_monitor).ReadAfterAsync(_monitor.Index.EntriesBetween(Encode(from), Encode(to)), after, cancellation);

    /// <summary>Returns whether the index is complete, and the progress of its build.</summary>
    public Task<IndexStatus> GetStatusAsync(CancellationToken cancellation = default) => _monitor.GetStatusAsync(cancellation);

    /// <summary>Compares the index with all states and corrects it, while grains write.</summary>
    public Task<IndexCheck> CheckAsync(CancellationToken cancellation = default) => _monitor.CheckAsync(cancellation);

    internal IAsyncEnumerable<StoredState<TState>> FindByStartAsync(byte[]? start, string? after, CancellationToken cancellation) =>
        new IndexReader<TState>(_monitor).ReadAfterAsync(_monitor.Index.EntriesStartingWith(Require(start)), after, cancellation);

    internal static byte[] Require(byte[]? value) =>
        value ?? throw new ArgumentNullException(nameof(value), "States without a value are not in the index.");

    private byte[]? Encode(IndexBound<TValue> bound) => bound.Value is null ? null : Require(_encoding.Encode(bound.Value));
}

/// <summary>Lookups in indexes of pairs.</summary>
public static class IndexLookupExtensions
{
    /// <summary>Finds the states whose pair begins with a value, in the order of the second values.</summary>
    /// <param name="index">The index.</param>
    /// <param name="first">The first value of the pair.</param>
    /// <param name="after">The <see cref="StoredState{TState}.Position"/> of a result from this index; null begins with the first.</param>
    /// <param name="cancellation">Ends the lookup.</param>
    /// <exception cref="IndexIncompleteException">The index is not complete.</exception>
    public static IAsyncEnumerable<StoredState<TState>> FindByFirstAsync<TState, TFirst, TSecond>(
        this IndexLookup<TState, (TFirst, TSecond)> index,
        TFirst first,
        string? after = null,
        CancellationToken cancellation = default
    ) => index.FindByStartAsync(IndexEncoding.Of(typeof(TFirst)).Encode(first), after, cancellation);
}
