using System.Buffers.Binary;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Protocol;

namespace Lattice.Core.Wire;

/// <summary>
/// Payload of a log entry of kind <c>Command</c>: the feature level at which it was written, the leader's time and the write
/// batches (<c>docs/internals/wire-format.md</c>). All replicas must process it in the same way, so a replica that does not support
/// the level
/// stops.
/// </summary>
/// <param name="TimeMs">Timestamp of the leader, in milliseconds since 1970.</param>
/// <param name="Batches">Write batches, as encoded by the clients.</param>
/// <param name="SilentSince">Sessions last used at or before this entry expire; 0: none.</param>
/// <param name="Level">Feature level at which the entry was written.</param>
internal sealed record EntryPayload(
    ulong TimeMs,
    IReadOnlyList<ReadOnlyMemory<byte>> Batches,
    ulong SilentSince = 0,
    int Level = FeatureLevels.Oldest
)
{
    private const int HeaderSize = 1 + 8 + 4;

    public EntryRules Rules => new(Level);

    public static byte[] Encode(
        ulong timeMs,
        IReadOnlyList<ReadOnlyMemory<byte>> batches,
        int level = FeatureLevels.Oldest,
        ulong silentSince = 0
    )
    {
        int size = HeaderSize + (silentSince == 0 ? 0 : sizeof(ulong));
        for (int i = 0; i < batches.Count; i++)
        {
            size = checked(size + 4 + batches[i].Length);
        }

        byte[] payload = GC.AllocateUninitializedArray<byte>(size);
        payload[0] = checked((byte)level);
        BinaryPrimitives.WriteUInt64LittleEndian(payload.AsSpan(1), timeMs);
        BinaryPrimitives.WriteUInt32LittleEndian(payload.AsSpan(9), (uint)batches.Count);
        int position = HeaderSize;
        for (int i = 0; i < batches.Count; i++)
        {
            ReadOnlySpan<byte> batch = batches[i].Span;
            BinaryPrimitives.WriteUInt32LittleEndian(payload.AsSpan(position), (uint)batch.Length);
            batch.CopyTo(payload.AsSpan(position + 4));
            position += 4 + batch.Length;
        }

        if (silentSince != 0)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(payload.AsSpan(position), silentSince);
        }

        return payload;
    }

    /// <summary>Decodes a payload. The batches are slices of it.</summary>
    /// <exception cref="WireFormatException">The bytes are not a valid payload.</exception>
    /// <exception cref="StateFormatException">A newer version wrote the payload.</exception>
    public static EntryPayload Decode(ReadOnlyMemory<byte> payload) =>
        TryDecode(payload, out EntryPayload? decoded)
            ? decoded
            : throw new WireFormatException(
                $"A log entry of {payload.Length} bytes is not a valid payload of commands (docs/internals/wire-format.md)."
            );

    /// <summary>Reads only the timestamp of the leader; false if the bytes are not a payload.</summary>
    internal static bool TryReadTime(ReadOnlySpan<byte> payload, out ulong timeMs)
    {
        if (payload.Length < HeaderSize || !IsKnown(payload[0]))
        {
            timeMs = 0;
            return false;
        }

        timeMs = BinaryPrimitives.ReadUInt64LittleEndian(payload[1..]);
        return true;
    }

    internal static bool TryDecode(
        ReadOnlyMemory<byte> payload,
        [System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out EntryPayload? decoded
    )
    {
        decoded = null;
        var reader = new WireReader(payload.Span);
        byte level = reader.U8();
        if (!reader.Failed && !IsKnown(level))
        {
            throw new StateFormatException(
                $"A log entry was written at feature level {level}, but this binary knows levels up to {FeatureLevels.Newest}. "
                    + "A newer version of Lattice wrote it. The node stops, because its state would otherwise differ from the other "
                    + "replicas. Start it with the version that the other nodes run."
            );
        }

        ulong time = reader.U64();
        uint count = reader.U32();
        if (reader.Failed || count > (uint)reader.Remaining / 4)
        {
            return false;
        }

        var batches = new ReadOnlyMemory<byte>[count];
        for (int i = 0; i < batches.Length; i++)
        {
            batches[i] = payload[reader.Bytes32()];
        }

        ulong silentSince = reader.AtEnd ? 0 : reader.U64();
        if (!reader.AtEnd)
        {
            return false;
        }

        decoded = new EntryPayload(time, batches, silentSince, level);
        return true;
    }

    private static bool IsKnown(byte level) => level is >= FeatureLevels.First and <= FeatureLevels.Newest;
}
