using System.Buffers;
using System.IO.Compression;

namespace Lattice.Client.Core.Applications;

internal static class StateCompression
{
    // A smaller state gains less than the compression costs.
    private const int MinBytes = 1 << 10;
    private const int MaxBytes = 64 << 20;

    /// <summary>Returns null if the state is to be stored as it is.</summary>
    public static ReadOnlyMemory<byte>? TryCompress(ReadOnlySpan<byte> state)
    {
        if (state.Length is < MinBytes or > MaxBytes)
        {
            return null;
        }

        byte[] packed = GC.AllocateUninitializedArray<byte>(state.Length - (state.Length / 8));
        return BrotliEncoder.TryCompress(state, packed, out int length, quality: 1, window: 22)
            ? packed.AsMemory(0, length)
            : default(ReadOnlyMemory<byte>?);
    }

    /// <exception cref="InvalidDataException">The bytes are not a compressed state.</exception>
    public static ReadOnlyMemory<byte> Expand(ReadOnlySpan<byte> packed)
    {
        using var decoder = new BrotliDecoder();
        byte[] state = new byte[Math.Min(8 * packed.Length, MaxBytes)];
        for (int length = 0; ; Array.Resize(ref state, Math.Min(2 * state.Length, MaxBytes)))
        {
            OperationStatus status = decoder.Decompress(packed, state.AsSpan(length), out int read, out int written);
            packed = packed[read..];
            length += written;
            if (status != OperationStatus.DestinationTooSmall || state.Length == MaxBytes)
            {
                return status == OperationStatus.Done
                    ? state.AsMemory(0, length)
                    : throw new InvalidDataException("The compressed state of a grain was changed by another program.");
            }
        }
    }
}
