using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.IO.Hashing;
using Lattice.Client.Core.Watches;
using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;

namespace Lattice.Client;

/// <summary>The position of a watch. Immutable. Store it with <see cref="ToString"/> to resume in another process.</summary>
public sealed class WatchToken
{
    private const byte PlainVersion = 1;
    private const byte CompactVersion = 2;

    internal WatchToken(ulong cluster, ImmutableList<WatchCursor?> cursors) => (Cluster, Cursors) = (cluster, cursors);

    internal ulong Cluster { get; }

    /// <summary>Each watched slot is in one cursor. Null stands for a cursor whose slots have all moved.</summary>
    internal ImmutableList<WatchCursor?> Cursors { get; }

    /// <summary>Reads the text of <see cref="ToString"/>.</summary>
    /// <exception cref="FormatException">The text is not a token.</exception>
    public static WatchToken Parse(string text) =>
        TryParse(text, out WatchToken? token) ? token : throw new FormatException("The text is not a watch token, or it is incomplete.");

    /// <summary>Reads the text of <see cref="ToString"/>. Returns false if it is not a token.</summary>
    public static bool TryParse(string? text, [NotNullWhen(true)] out WatchToken? token)
    {
        token = null;
        ReadOnlySpan<byte> bytes = Base64Url.IsValid(text) ? Base64Url.DecodeFromChars(text) : [];
        if (bytes.Length < sizeof(uint) || BinaryPrimitives.ReadUInt32LittleEndian(bytes[^4..]) != Crc32.HashToUInt32(bytes[..^4]))
        {
            return false;
        }

        var reader = new WireReader(bytes[..^4]);
        (byte version, ulong cluster) = (reader.U8(), reader.U64());
        ReadOnlySpan<byte> rest = reader.Raw(reader.Remaining);
        List<WatchCursor>? cursors = version switch
        {
            PlainVersion => DecodePlain(rest),
            CompactVersion => CompactCursors.Decode(rest),
            _ => null,
        };
        token = reader.Failed || cursors is null ? null : new WatchToken(cluster, [.. cursors]);
        return token is not null;
    }

    /// <summary>The token as text that is safe in URLs. It has fewer than 4,000 characters with 300 groups.</summary>
    public override string ToString()
    {
        WatchCursor[] cursors = [.. Cursors.OfType<WatchCursor>()];
        var writer = new WireWriter();
        writer.U8(CompactVersion);
        writer.U64(Cluster);
        writer.Raw(CompactCursors.Encode(cursors));
        writer.U32(Crc32.HashToUInt32(writer.Written));
        return Base64Url.EncodeToString(writer.Written);
    }

    /// <summary>Whether the token has a position for every key of a range.</summary>
    internal bool Covers(KeyRange range)
    {
        WatchCursor[] usable = [.. Cursors.OfType<WatchCursor>().Where(cursor => range.CommonPrefix.StartsWith(cursor.Topic))];
        return range.Slot is { } slot
            ? Array.Exists(usable, cursor => cursor.Slots.Contains(slot))
            : usable.Sum(cursor => cursor.Slots.Count) == SlotHash.Slots;
    }

    private static List<WatchCursor>? DecodePlain(ReadOnlySpan<byte> bytes)
    {
        var reader = new WireReader(bytes);
        var cursors = new List<WatchCursor>();
        while (!reader.AtEnd)
        {
            if (!SlotSet.TryRead(ref reader, out SlotSet slots))
            {
                return null;
            }

            cursors.Add(
                new WatchCursor(reader.U32(), bytes[reader.Bytes16()].ToArray(), slots, new ChangePosition(reader.U64(), reader.U32()))
            );
        }

        return cursors;
    }
}
