using System.Buffers.Binary;

namespace Lattice.Protocol.Streams;

/// <summary>Payload of a reply that rejects a batch because of some of its requests: the number of each as <c>u32</c>.</summary>
internal static class RejectedRequests
{
    public static byte[] Encode(int[]? requests)
    {
        byte[] bytes = new byte[sizeof(int) * (requests?.Length ?? 0)];
        for (int at = 0; at < bytes.Length; at += sizeof(int))
        {
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(at), requests![at / sizeof(int)]);
        }

        return bytes;
    }

    /// <summary>Returns null if all requests are rejected.</summary>
    public static HashSet<int>? Decode(ReadOnlyMemory<byte> payload) =>
        payload.Length < sizeof(int)
            ? null
            :
            [
                .. Enumerable
                    .Range(0, payload.Length / sizeof(int))
                    .Select(i => BinaryPrimitives.ReadInt32LittleEndian(payload.Span[(sizeof(int) * i)..])),
            ];
}
