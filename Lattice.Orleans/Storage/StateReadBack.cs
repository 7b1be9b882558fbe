using System.Collections.Concurrent;
using Lattice.Orleans.Indexes;
using Lattice.Orleans.States;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Storage;

/// <summary>
/// Deserializes states before they are written. Orleans' JSON serializer writes types that it refuses to read, and loses some members.
/// Either would be noticed only after a restart.
/// </summary>
internal sealed partial class StateReadBack(StateRecords states, ILogger logger)
{
    private readonly ConcurrentDictionary<Type, bool> _readable = new();
    private readonly ConcurrentDictionary<StateIndex, bool> _warned = new();

    /// <summary>Reads the first state of each type, and every indexed one.</summary>
    /// <returns>The state as lookups and builds will see it, from which its entries have to be computed; null without indexes.</returns>
    public object? Check<T>(StateId id, T state, BinaryData serialized, StateIndex[] indexes)
    {
        if (indexes.Length == 0 && _readable.ContainsKey(typeof(T)))
        {
            return null;
        }

        T stored = Read<T>(serialized);
        _readable.TryAdd(typeof(T), true);
        foreach (StateIndex index in indexes)
        {
            if (!index.StoredEntryOf(id, state).AsSpan().SequenceEqual(index.StoredEntryOf(id, stored)) && _warned.TryAdd(index, true))
            {
                LogLost(id.Grain, index);
            }
        }

        return stored;
    }

    private T Read<T>(BinaryData serialized)
    {
        try
        {
            return states.Deserialize<T>(serialized.ToMemory());
        }
        catch (Exception e)
        {
            throw new InvalidOperationException(
                $"The state type {typeof(T)} could not be read again, so nothing was written. Add [GenerateSerializer] to it and to the "
                    + $"types in it, or set another GrainStorageSerializer. {e.Message}",
                e
            );
        }
    }

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The serializer loses a part of the state of the grain {Grain}, so the index {Index} has another value than the grain "
            + "has set. Orleans' JSON serializer loses private setters, and a 0 or false that has replaced an initial value. Change the "
            + "class, or the GrainStorageSerializer"
    )]
    private partial void LogLost(GrainId grain, StateIndex index);
}
