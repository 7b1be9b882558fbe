using Lattice.Grains.Requests;
using static Lattice.Client.RecordExtensions;

namespace Lattice.Client;

/// <summary>
/// Builds a transaction over any keys: if all conditions hold, all operations are applied atomically, else none. A key can be written
/// once. Not thread-safe.
/// </summary>
public sealed class LatticeTransaction
{
    private readonly ILatticeClient _client;
    private readonly List<Condition> _conditions = [];
    private readonly List<Operation> _operations = [];

    internal LatticeTransaction(ILatticeClient client) => _client = client;

    /// <summary>Adds any condition, such as <see cref="LatticeLock.Guard"/>.</summary>
    public LatticeTransaction If(Condition condition)
    {
        _conditions.Add(condition);
        return this;
    }

    /// <summary>Requires that a record is in the expected state.</summary>
    public LatticeTransaction If(string key, Expected expected) => If(expected.Of(Bytes(key)));

    /// <summary>Requires that a record has this text.</summary>
    public LatticeTransaction IfValue(string key, string value) => If(key, Expected.Value(Bytes(value)));

    /// <summary>Requires that a record exists.</summary>
    public LatticeTransaction IfExists(string key) => If(Condition.Exists(Bytes(key)));

    /// <summary>Adds any operation, such as one with a binary key.</summary>
    public LatticeTransaction Then(Operation operation)
    {
        _operations.Add(operation);
        return this;
    }

    /// <summary>Sets a record.</summary>
    public LatticeTransaction Put(string key, ReadOnlyMemory<byte> value, TimeSpan? timeToLive = null) =>
        Then(Operation.Put(Bytes(key), value, timeToLive));

    /// <summary>Sets a record to a text.</summary>
    public LatticeTransaction Put(string key, string value, TimeSpan? timeToLive = null) => Put(key, Bytes(value), timeToLive);

    /// <summary>Sets a record that is deleted when a lease ends.</summary>
    public LatticeTransaction PutWithLease(string key, ReadOnlyMemory<byte> value, ulong lease) =>
        Then(Operation.PutWithLease(Bytes(key), value, lease));

    /// <inheritdoc cref="PutWithLease(string, ReadOnlyMemory{byte}, ulong)"/>
    public LatticeTransaction PutWithLease(string key, string value, ulong lease) => PutWithLease(key, Bytes(value), lease);

    /// <summary>Deletes a record.</summary>
    public LatticeTransaction Delete(string key) => Then(Operation.Delete(Bytes(key)));

    /// <summary>Reads a record.</summary>
    public LatticeTransaction Get(string key) => Then(Operation.Get(Bytes(key)));

    /// <inheritdoc cref="Operation.Increment"/>
    public LatticeTransaction Increment(string key, long delta = 1, TimeSpan? timeToLive = null) =>
        Then(Operation.Increment(Bytes(key), delta, timeToLive));

    /// <inheritdoc cref="Operation.Expire"/>
    public LatticeTransaction Expire(string key, TimeSpan? timeToLive) => Then(Operation.Expire(Bytes(key), timeToLive));

    /// <summary>Requires that a record of typed values is in the expected state.</summary>
    public LatticeTransaction If<T>(LatticeValues<T> values, string key, Expected expected) => If(expected.Of(KeyOf(values, key)));

    /// <summary>Sets a record of typed values.</summary>
    public LatticeTransaction PutValue<T>(LatticeValues<T> values, string key, T value, TimeSpan? timeToLive = null) =>
        Then(Operation.Put(KeyOf(values, key), values.Encode(value), timeToLive));

    /// <summary>Deletes a record of typed values.</summary>
    public LatticeTransaction Delete<T>(LatticeValues<T> values, string key) => Then(Operation.Delete(KeyOf(values, key)));

    /// <summary>Reads a record of typed values. <see cref="LatticeValues{T}.Decode(string, LatticeRecord?)"/> returns its value.</summary>
    public LatticeTransaction Get<T>(LatticeValues<T> values, string key) => Then(Operation.Get(KeyOf(values, key)));

    /// <summary>Runs the transaction. Each call runs it anew.</summary>
    /// <exception cref="LatticeException">It failed. After a <see cref="LatticeTimeoutException"/> its outcome is unknown.</exception>
    public async Task<LatticeTransactionResult> CommitAsync(CancellationToken cancellation = default)
    {
        CommandResult result = await _client
            .ExecuteAsync(new Command([.. _conditions], [.. _operations]), cancellation)
            .ConfigureAwait(false);
        bool succeeded = result.Status == CommandStatus.Done;
        return new LatticeTransactionResult(succeeded, succeeded ? result.Revision : 0, result.Records);
    }

    private byte[] KeyOf<T>(LatticeValues<T> values, string key)
    {
        ArgumentNullException.ThrowIfNull(values);
        return values.KeyFor(_client, key);
    }
}

/// <summary>The result of a <see cref="LatticeTransaction"/>.</summary>
/// <param name="Succeeded">Whether all conditions held, and the operations were applied.</param>
/// <param name="Revision">Revision of the written records; 0 if a condition failed.</param>
/// <param name="Records">The record that each operation read or replaced. If a condition failed: the record of each condition.</param>
public sealed record LatticeTransactionResult(bool Succeeded, ulong Revision, IReadOnlyList<LatticeRecord?> Records);
