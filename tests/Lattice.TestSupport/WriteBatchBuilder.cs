using System.Buffers.Binary;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.TestSupport;

/// <summary>
/// Builds a write batch. <see cref="Command"/> begins a command; the calls after it add its conditions and operations.
/// </summary>
/// <param name="client">Id of the session; 0 for none.</param>
/// <param name="lowest">Lowest sequence that the client still waits for.</param>
internal sealed class WriteBatchBuilder(UInt128 client = default, ulong lowest = 0)
{
    private readonly List<(ulong Sequence, Command Command)> _commands = [];
    private List<Condition> _conditions = [];
    private List<Operation> _operations = [];

    /// <summary>Returns the id of a session.</summary>
    /// <param name="began">Index of an entry that the group has applied.</param>
    /// <param name="random">Distinguishes sessions that began at the same entry.</param>
    public static UInt128 Session(ulong began, ulong random) => new(BinaryPrimitives.ReverseEndianness(began), random);

    /// <summary>Begins a command.</summary>
    /// <param name="number">Its sequence in the session; 0 if its result should not be remembered.</param>
    /// <param name="step">Its role in a transaction over slots.</param>
    public WriteBatchBuilder Command(ulong number = 0, TransactionStep? step = null)
    {
        (_conditions, _operations) = ([], []);
        _commands.Add((number, new Command(_conditions, _operations) { Step = step }));
        return this;
    }

    public WriteBatchBuilder IfRevision(ReadOnlySpan<byte> key, ulong revision) => If(Condition.HasRevision(key.ToArray(), revision));

    public WriteBatchBuilder IfAbsent(ReadOnlySpan<byte> key) => If(Condition.IsAbsent(key.ToArray()));

    public WriteBatchBuilder IfValue(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        If(Condition.HasValue(key.ToArray(), value.ToArray()));

    public WriteBatchBuilder IfExists(ReadOnlySpan<byte> key) => If(Condition.Exists(key.ToArray()));

    /// <summary>Adds a put with any time to live, also one that clients do not send.</summary>
    public WriteBatchBuilder Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ulong timeToLiveMs = 0) =>
        Do(new Operation(OperationKind.Put, key.ToArray(), value.ToArray(), timeToLiveMs));

    public WriteBatchBuilder Delete(ReadOnlySpan<byte> key) => Do(Operation.Delete(key.ToArray()));

    public WriteBatchBuilder Get(ReadOnlySpan<byte> key) => Do(Operation.Get(key.ToArray()));

    /// <summary>Adds a command that sets a record if there is none.</summary>
    public WriteBatchBuilder PutIfAbsent(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ulong number = 0) =>
        Command(number).IfAbsent(key).Put(key, value);

    public byte[] Build()
    {
        Span<byte> id = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(id, client);
        return WriteBatch.Encode(new Guid(id), lowest, _commands);
    }

    private WriteBatchBuilder If(Condition condition)
    {
        _conditions.Add(condition);
        return this;
    }

    public WriteBatchBuilder Do(Operation operation)
    {
        _operations.Add(operation);
        return this;
    }
}
