using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using Orleans.Serialization.Buffers;
using Orleans.Serialization.Codecs;

namespace Lattice.Embedded.Security;

/// <summary>Reads the fields of Orleans' messages that <see cref="ClientFrameInspector"/> validates.</summary>
internal static class OrleansFrame
{
    public const int LengthBytes = sizeof(int);
    public const int MaxHeader = 64 << 10;

    // Maximum distance between type and key in a preamble.
    private const int FurthestKey = 32;

    public static int ReadLength(in ReadOnlySequence<byte> from)
    {
        Span<byte> bytes = stackalloc byte[LengthBytes];
        from.Slice(0, LengthBytes).CopyTo(bytes);
        return BinaryPrimitives.ReadInt32LittleEndian(bytes);
    }

    /// <summary>
    /// Whether a preamble impersonates a silo's own client, which would then receive messages for the silo. Such a preamble has
    /// the type of clients, closely followed by a key with the silos' prefix.
    /// </summary>
    public static bool ImpersonatesSilo(ReadOnlySpan<byte> greeting)
    {
        int type = greeting.IndexOf(GrainTypePrefix.ClientPrefixBytes.Span);
        if (type < 0)
        {
            return false;
        }

        ReadOnlySpan<byte> behind = greeting[(type + GrainTypePrefix.ClientPrefixBytes.Length)..];
        return behind[..Math.Min(behind.Length, FurthestKey)].IndexOf(ExternalCaller.MarkOfSilos) >= 0;
    }

    public static void Skip(ref Reader<ReadOnlySequenceInput> reader)
    {
        uint length = reader.ReadVarUInt32();
        if (length > MaxHeader)
        {
            throw new FormatException();
        }

        reader.Skip(length);
    }

    /// <summary>Reads a silo's address: four-byte hash, IP address, port and generation. Returns null if the field is empty.</summary>
    public static IPEndPoint? ReadSilo(ref Reader<ReadOnlySequenceInput> reader)
    {
        if (reader.ReadVarUInt32() == 0)
        {
            return null;
        }

        reader.ReadInt32();
        var silo = new IPEndPoint(IPAddressCodec.ReadRaw(ref reader), (int)reader.ReadVarUInt32());
        reader.ReadInt32();
        return silo;
    }

    public static int ReadText(ref Reader<ReadOnlySequenceInput> reader, byte[] into)
    {
        uint length = reader.ReadVarUInt32();
        if (length == 0)
        {
            return 0;
        }

        reader.ReadInt32();
        reader.ReadBytes(into.AsSpan(0, checked((int)length)));
        return (int)length;
    }
}
