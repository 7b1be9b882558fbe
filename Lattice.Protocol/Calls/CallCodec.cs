using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lattice.Grains;
using Lattice.Grains.Requests;

namespace Lattice.Protocol.Calls;

/// <summary>
/// Encodes arguments and results of calls. They are JSON, except for <see cref="BackupPart"/>, whose bytes would grow by a third.
/// </summary>
internal static class CallCodec
{
    public static byte[] Encode<T>(T value) =>
        value is BackupPart part ? EncodePart(part) : JsonSerializer.SerializeToUtf8Bytes(value, TypeInfo<T>());

    /// <exception cref="JsonException">The bytes are not a value of this type.</exception>
    /// <exception cref="WireFormatException">The backup part is truncated.</exception>
    public static T Decode<T>(ReadOnlyMemory<byte> bytes) =>
        typeof(T) == typeof(BackupPart) ? (T)(object)DecodePart(bytes) : JsonSerializer.Deserialize(bytes.Span, TypeInfo<T>())!;

    private static JsonTypeInfo<T> TypeInfo<T>() => (JsonTypeInfo<T>)CallJson.Default.GetTypeInfo(typeof(T))!;

    private static byte[] EncodePart(BackupPart part)
    {
        byte[] failure = Encoding.UTF8.GetBytes(part.Failure ?? "");
        byte[] bytes = new byte[1 + 1 + 4 + failure.Length + part.Pieces.Sum(piece => 4 + piece.Length)];
        var writer = new FieldWriter(bytes);
        writer.U8(part.IsLast ? (byte)1 : (byte)0);
        writer.U8(part.Failure is null ? (byte)0 : (byte)1);
        writer.Bytes32(failure);
        foreach (byte[] piece in part.Pieces)
        {
            writer.Bytes32(piece);
        }

        return bytes;
    }

    private static BackupPart DecodePart(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        bool isLast = reader.U8() != 0;
        bool hasFailed = reader.U8() != 0;
        string failure = Encoding.UTF8.GetString(reader.Bytes32().Span);
        var pieces = new List<byte[]>();
        while (!reader.Rest.IsEmpty)
        {
            pieces.Add(reader.Bytes32().ToArray());
        }

        return new BackupPart(pieces, isLast, hasFailed ? failure : null);
    }
}
