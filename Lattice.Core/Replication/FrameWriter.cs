using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Lattice.Core.Consensus;
using Lattice.Core.Tracing;
using Lattice.Core.Upgrade;

namespace Lattice.Core.Replication;

/// <summary>Collects the messages for one peer in a frame.</summary>
public sealed class FrameWriter
{
    private readonly ArrayBufferWriter<byte> _buffer;

    /// <param name="capacity">Expected size of the messages in bytes.</param>
    public FrameWriter(int capacity)
    {
        _buffer = new ArrayBufferWriter<byte>(FrameCodec.HeaderBytes + capacity);
        Begin();
    }

    /// <summary>Current size in bytes.</summary>
    public int Length => _buffer.WrittenCount;

    public void Add(uint group, Message message) => MessageCodec.Write(_buffer, group, message);

    /// <summary>Completes the frame. Its Lamport timestamp covers all previous events of this node.</summary>
    /// <param name="levels">Supported feature levels; null: those of this binary.</param>
    /// <param name="calendarMs">The node's wall clock time in milliseconds since 1970; 0: unknown.</param>
    /// <param name="clusterId">The node's cluster; 0: it has none yet.</param>
    /// <param name="historyId">The node's history; 0: it has none.</param>
    /// <returns>The frame, valid until <see cref="Clear"/>.</returns>
    public ReadOnlyMemory<byte> Seal(
        int node,
        LamportClock clock,
        LevelRange? levels = null,
        ulong calendarMs = 0,
        ulong clusterId = 0,
        ulong historyId = 0
    )
    {
        if (clusterId != 0 || historyId != 0)
        {
            MessageCodec.WriteOrigin(_buffer, clusterId, historyId);
        }

        BinaryPrimitives.WriteUInt64LittleEndian(_buffer.GetSpan(FrameCodec.WallClockBytes), calendarMs);
        _buffer.Advance(FrameCodec.WallClockBytes);

        FrameCodec.Seal(MemoryMarshal.AsMemory(_buffer.WrittenMemory).Span, node, clock.Tick(), levels ?? FeatureLevels.OfThisBinary);
        return _buffer.WrittenMemory;
    }

    /// <summary>Starts the next frame in the same buffer. The previous frame becomes invalid.</summary>
    public void Clear()
    {
        _buffer.ResetWrittenCount();
        Begin();
    }

    private void Begin()
    {
        _buffer.GetSpan(FrameCodec.HeaderBytes)[..FrameCodec.HeaderBytes].Clear();
        _buffer.Advance(FrameCodec.HeaderBytes);
    }
}
