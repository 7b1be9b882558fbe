using Lattice.Orleans.Indexes;

namespace Lattice.Orleans;

/// <summary>A typed index. Add it to a storage with <c>AddIndex</c>, and look up states with <c>states.By(index)</c>.</summary>
/// <typeparam name="TState">Type of the states.</typeparam>
/// <typeparam name="TValue">
/// A string, whole number, enum, bool, decimal, double, DateTime, DateTimeOffset, DateOnly or Guid, or a pair of these.
/// Each may be nullable.
/// </typeparam>
public sealed class GrainIndex<TState, TValue>
{
    /// <summary>Declares an index.</summary>
    /// <param name="name">Name of the index, among those of this type of state.</param>
    /// <param name="value">Returns the value of a state, from nothing else. Null leaves the state out, also within a pair.</param>
    /// <exception cref="NotSupportedException">Values of this type cannot be indexed.</exception>
    public GrainIndex(string name, Func<TState, TValue?> value)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(value);
        (Name, Value, Encoding) = (name, value, IndexEncoding.Of(typeof(TValue)));
    }

    /// <summary>Name of the index.</summary>
    public string Name { get; }

    /// <summary>Whether a write is rejected with <see cref="UniqueIndexException"/> if another state has its value.</summary>
    public bool IsUnique { get; init; }

    /// <summary>Whether lookups return the greatest value first.</summary>
    public bool IsDescending { get; init; }

    /// <summary>
    /// Whether each entry lies in the data group of its state. A write then needs no transaction over several groups, but a lookup asks
    /// every group. A unique index cannot be local.
    /// </summary>
    public bool IsLocal { get; init; }

    /// <summary>
    /// Names the version of the function. The index is built again when it changes. Null: every change of the function's compiled code, or
    /// of the application's methods that it calls, is another version.
    /// </summary>
    public string? Version { get; init; }

    internal Func<TState, TValue?> Value { get; }

    internal IndexEncoding Encoding { get; }
}
