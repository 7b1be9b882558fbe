using System.Buffers.Binary;
using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;

namespace Lattice.Core.Commands;

/// <summary>
/// Number of requests in a batch, read from its header (<c>docs/internals/wire-format.md</c>) without verification.
/// </summary>
public static class RequestCount
{
    private const int WritesAt = WriteBatch.HeaderBytes - sizeof(uint);
    private const int QueriesAt = 1;

    /// <summary>Whether the write batch is one that only nodes may send.</summary>
    public static bool IsInternal(ReadOnlySpan<byte> batch) => !batch.IsEmpty && batch[0] == WriteBatch.InternalVersion;

    /// <summary>Whether the query batch may wait seconds for changes.</summary>
    public static bool IsLongPoll(ReadOnlySpan<byte> batch) => ChangeQuery.Waits(batch);

    public static bool IsEmptyQuery(ReadOnlySpan<byte> batch) => batch.Length == QueriesAt + sizeof(uint);

    /// <summary>Number of commands in a write batch, limited to 1 up to the number of its bytes.</summary>
    public static int OfWrites(ReadOnlySpan<byte> batch) => Read(batch, WritesAt);

    /// <summary>Number of queries in a query batch, limited to 1 up to the number of its bytes.</summary>
    public static int OfQueries(ReadOnlySpan<byte> batch) => Read(batch, QueriesAt);

    private static int Read(ReadOnlySpan<byte> batch, int at) =>
        batch.Length < at + sizeof(uint) ? 1 : (int)Math.Clamp(BinaryPrimitives.ReadUInt32LittleEndian(batch[at..]), 1, (uint)batch.Length);
}
