using System.Buffers;
using System.Buffers.Binary;

namespace Lattice.Client.Core.Applications;

/// <summary>The end of an event's record: the time by the publisher's clock, and a mark. Orleans' serializer stops before it.</summary>
internal static class EventTime
{
    private static ReadOnlySpan<byte> Mark => "@ms"u8;

    public static void Append(IBufferWriter<byte> value, DateTimeOffset published)
    {
        BinaryPrimitives.WriteInt64BigEndian(value.GetSpan(sizeof(long)), published.ToUnixTimeMilliseconds());
        value.Advance(sizeof(long));
        value.Write(Mark);
    }

    /// <summary>Returns null for an event of a version before 0.6.0.</summary>
    public static DateTimeOffset? Of(ReadOnlySpan<byte> value) =>
        value.Length > sizeof(long) + Mark.Length
        && value.EndsWith(Mark)
        && BinaryPrimitives.ReadInt64BigEndian(value[^(sizeof(long) + Mark.Length)..]) is > 0 and var ms
        && ms <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(ms)
            : null;
}
