using System.Buffers.Binary;
using Lattice.Protocol.Requests;

namespace Lattice.Grains.Requests;

/// <summary>Kind of a condition. The numbers are part of the wire format.</summary>
public enum ConditionKind : byte
{
    /// <summary>The record has a given revision.</summary>
    RevisionEquals = 1,

    /// <summary>The record does not exist.</summary>
    Absent = 2,

    /// <summary>The record has a given value.</summary>
    ValueEquals = 3,

    /// <summary>The record exists.</summary>
    Exists = 4,
}

/// <summary>An immutable precondition of a command.</summary>
public readonly record struct Condition
{
    private Condition(ConditionKind kind, ReadOnlyMemory<byte> key, ulong revision, ReadOnlyMemory<byte> value) =>
        (Kind, Key, Revision, Value) = (kind, key, revision, value);

    /// <summary>Kind of the condition.</summary>
    public ConditionKind Kind { get; }

    /// <summary>Key of the record.</summary>
    public ReadOnlyMemory<byte> Key { get; internal init; }

    /// <summary>Expected revision of <see cref="ConditionKind.RevisionEquals"/>.</summary>
    public ulong Revision { get; }

    /// <summary>Expected value of <see cref="ConditionKind.ValueEquals"/>.</summary>
    public ReadOnlyMemory<byte> Value { get; }

    /// <summary>Requires that the record has this revision.</summary>
    public static Condition HasRevision(ReadOnlyMemory<byte> key, ulong revision) =>
        new(ConditionKind.RevisionEquals, key, revision, default);

    /// <summary>Requires that the record does not exist.</summary>
    public static Condition IsAbsent(ReadOnlyMemory<byte> key) => new(ConditionKind.Absent, key, 0, default);

    /// <summary>Requires that the record has this value.</summary>
    public static Condition HasValue(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) => new(ConditionKind.ValueEquals, key, 0, value);

    /// <summary>Requires that the record exists.</summary>
    public static Condition Exists(ReadOnlyMemory<byte> key) => new(ConditionKind.Exists, key, 0, default);
}

/// <summary>Kind of an operation. The numbers are part of the wire format.</summary>
public enum OperationKind : byte
{
    /// <summary>Writes a record.</summary>
    Put = 1,

    /// <summary>Deletes a record.</summary>
    Delete = 2,

    /// <summary>Reads a record.</summary>
    Get = 3,

    /// <summary>Adds to a counter.</summary>
    Increment = 5,

    /// <summary>Sets or removes the expiry of a record.</summary>
    Expire = 6,
}

/// <summary>An immutable operation of a command.</summary>
public readonly record struct Operation
{
    /// <summary>1,000 years of 365 days, in milliseconds. With a longer time to live, a record never expires.</summary>
    internal const ulong LongestTimeToLiveMs = 365_000UL * 24 * 60 * 60 * 1000;

    /// <summary>Kind of an operation that writes a record of another group, with its revision and expiry. Only nodes may send it.</summary>
    internal const OperationKind Import = (OperationKind)4;

    private static readonly TimeSpan LongestTimeToLive = TimeSpan.FromMilliseconds((long)LongestTimeToLiveMs);

    internal Operation(OperationKind kind, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, ulong timeToLiveMs) =>
        (Kind, Key, Value, TimeToLiveMs) = (kind, key, value, timeToLiveMs);

    /// <summary>Kind of the operation.</summary>
    public OperationKind Kind { get; }

    /// <summary>Key of the record.</summary>
    public ReadOnlyMemory<byte> Key { get; internal init; }

    /// <summary>Value of a put.</summary>
    public ReadOnlyMemory<byte> Value { get; }

    /// <summary>Time to live in milliseconds; 0 if the record never expires.</summary>
    public ulong TimeToLiveMs { get; }

    /// <summary>Amount of an increment.</summary>
    public long Delta => Kind == OperationKind.Increment ? BinaryPrimitives.ReadInt64LittleEndian(Value.Span) : 0;

    /// <summary>Lease of a put; 0 if it has none.</summary>
    public ulong Lease { get; private init; }

    /// <summary>Revision of an imported record.</summary>
    internal ulong Revision { get; private init; }

    /// <summary>Expiry of an imported record in milliseconds since 1970; 0 if it never expires.</summary>
    internal ulong ExpiryMs { get; private init; }

    /// <summary>Writes a record.</summary>
    /// <param name="key">Key of the record.</param>
    /// <param name="value">Value of the record.</param>
    /// <param name="timeToLive">
    /// Time to live, at least one millisecond. The record never expires if this is null or exceeds 1,000 years, as
    /// <see cref="TimeSpan.MaxValue"/> does.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException">The time to live is shorter than a millisecond.</exception>
    public static Operation Put(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, TimeSpan? timeToLive = null) =>
        new(OperationKind.Put, key, value, Milliseconds(timeToLive));

    /// <summary>Writes a record that is deleted when a lease ends, unless it is written again without the lease.</summary>
    /// <remarks>Needs the client library. Counts as two operations.</remarks>
    public static Operation PutWithLease(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, ulong lease)
    {
        ArgumentOutOfRangeException.ThrowIfZero(lease);
        return new Operation(OperationKind.Put, key, value, 0) { Lease = lease };
    }

    /// <summary>
    /// Adds to a counter: a 64-bit integer in decimal digits. A missing record counts as 0. The result has the record before the addition.
    /// </summary>
    /// <param name="key">Key of the record.</param>
    /// <param name="delta">The amount; may be negative.</param>
    /// <param name="timeToLive">Time to live of a new counter. An existing one keeps its expiry.</param>
    /// <exception cref="ArgumentOutOfRangeException">The time to live is shorter than a millisecond.</exception>
    public static Operation Increment(ReadOnlyMemory<byte> key, long delta = 1, TimeSpan? timeToLive = null)
    {
        byte[] amount = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(amount, delta);
        return new Operation(OperationKind.Increment, key, amount, Milliseconds(timeToLive));
    }

    /// <summary>Restarts the time to live of a record, if it exists. It keeps its value and revision, so watchers see no change.</summary>
    /// <param name="key">Key of the record.</param>
    /// <param name="timeToLive">Time to live from now; null: the record never expires.</param>
    /// <exception cref="ArgumentOutOfRangeException">The time to live is shorter than a millisecond.</exception>
    public static Operation Expire(ReadOnlyMemory<byte> key, TimeSpan? timeToLive) =>
        new(OperationKind.Expire, key, default, Milliseconds(timeToLive));

    /// <summary>Writes a record of another group.</summary>
    internal static Operation ImportRecord(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, ulong revision, ulong expiryMs) =>
        new(Import, key, value, 0) { Revision = revision, ExpiryMs = expiryMs };

    /// <summary>Deletes a record.</summary>
    public static Operation Delete(ReadOnlyMemory<byte> key) => new(OperationKind.Delete, key, default, 0);

    /// <summary>Reads a record within the command.</summary>
    public static Operation Get(ReadOnlyMemory<byte> key) => new(OperationKind.Get, key, default, 0);

    private static ulong Milliseconds(TimeSpan? timeToLive) =>
        timeToLive is { TotalMilliseconds: < 1 }
            ? throw new ArgumentOutOfRangeException(
                nameof(timeToLive),
                timeToLive,
                "A time to live has to be at least one millisecond; leave it out for a record that never expires."
            )
        : timeToLive is { } time && time <= LongestTimeToLive ? (ulong)time.TotalMilliseconds
        : 0;
}

/// <summary>
/// An atomic command: executes all operations if all conditions hold. A key can be written only once. The client library accepts any
/// keys. In a <see cref="WriteBatch"/>, they must belong to one slot.
/// </summary>
/// <param name="Conditions">Preconditions.</param>
/// <param name="Operations">Operations to execute.</param>
public sealed record Command(IReadOnlyList<Condition> Conditions, IReadOnlyList<Operation> Operations)
{
    /// <summary>Slot of the first key.</summary>
    /// <exception cref="InvalidOperationException">The command has no key.</exception>
    public int Slot =>
        Conditions.Count > 0 ? SlotHash.SlotOf(Conditions[0].Key.Span)
        : Operations.Count > 0 ? SlotHash.SlotOf(Operations[0].Key.Span)
        : throw new InvalidOperationException("A command needs at least one condition or operation.");

    /// <summary>Set if the command may use several slots and system keys.</summary>
    internal TransactionStep? Step { get; init; }

    /// <summary>Whether its sender keeps the indexes of grains' states right. The client checks other commands. It is not sent.</summary>
    internal bool KeepsIndexes { get; init; }

    /// <summary>All keys, including duplicates.</summary>
    internal IEnumerable<ReadOnlyMemory<byte>> Keys =>
        Conditions.Select(c => c.Key).Concat(Operations.Select(o => o.Key)).Concat(Step?.Keys.Select(k => k.Key) ?? []);
}
