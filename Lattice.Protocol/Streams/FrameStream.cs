using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;

namespace Lattice.Protocol.Streams;

/// <summary>
/// Framing of Lattice's own connections through a port on which Orleans listens. A connection starts with a magic number that no
/// Orleans connection starts with. Each frame follows as its length (u32, little-endian) and its content. Type and checksum are
/// part of the content.
/// </summary>
internal static class FrameStream
{
    /// <summary>Size of the length prefix.</summary>
    public const int LengthBytes = 4;

    /// <summary>Takes the next frame from a buffer. Returns false if the frame is incomplete.</summary>
    /// <param name="buffer">Received data; the frame is removed from it.</param>
    /// <param name="longest">Maximum frame size in bytes.</param>
    /// <param name="frame">The frame in an array of its own, because its content outlives the buffer.</param>
    /// <exception cref="InvalidDataException">The length is invalid.</exception>
    public static bool TryTake(ref ReadOnlySequence<byte> buffer, int longest, out byte[] frame)
    {
        frame = [];
        if (buffer.Length < LengthBytes)
        {
            return false;
        }

        Span<byte> head = stackalloc byte[LengthBytes];
        buffer.Slice(0, LengthBytes).CopyTo(head);
        uint length = BinaryPrimitives.ReadUInt32LittleEndian(head);
        if (length == 0 || length > longest)
        {
            throw new InvalidDataException($"it announced {length} bytes; the limit is {longest}");
        }

        if (buffer.Length < LengthBytes + length)
        {
            return false;
        }

        frame = GC.AllocateUninitializedArray<byte>((int)length);
        buffer.Slice(LengthBytes, length).CopyTo(frame);
        buffer = buffer.Slice(LengthBytes + length);
        return true;
    }

    /// <summary>Reads one frame; null if the connection ended first.</summary>
    /// <exception cref="InvalidDataException">The length is invalid.</exception>
    public static async ValueTask<byte[]?> TakeOneAsync(PipeReader input, int longest)
    {
        while (true)
        {
            ReadResult read = await input.ReadAsync().ConfigureAwait(false);
            ReadOnlySequence<byte> buffer = read.Buffer;
            if (TryTake(ref buffer, longest, out byte[] frame))
            {
                input.AdvanceTo(buffer.Start);
                return frame;
            }

            input.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted || read.IsCanceled)
            {
                return null;
            }
        }
    }

    /// <summary>Appends a frame.</summary>
    public static void Write(IBufferWriter<byte> output, ReadOnlySpan<byte> frame)
    {
        WriteLength(output, frame.Length);
        output.Write(frame);
    }

    /// <summary>Appends the length prefix of a frame.</summary>
    public static void WriteLength(IBufferWriter<byte> output, int length)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(output.GetSpan(LengthBytes), (uint)length);
        output.Advance(LengthBytes);
    }
}
