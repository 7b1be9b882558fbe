using System.Collections.Immutable;
using Lattice.Protocol;

namespace Lattice.Core.Commands;

/// <summary>Revisions up to which the changes of a topic may be deleted. A watch that needs one of them has expired. Immutable.</summary>
/// <param name="OfAll">The mark of all topics.</param>
/// <param name="OfTopics">Later marks of topics that have exceeded their share.</param>
internal sealed record TrimMarks(ulong OfAll, ImmutableArray<(byte[] Topic, ulong Mark)> OfTopics)
{
    public static TrimMarks None { get; } = new(0, []);

    public static TrimMarks Decode(ReadOnlySpan<byte> value)
    {
        var reader = new WireReader(value);
        ulong ofAll = reader.U64();
        var ofTopics = new List<(byte[], ulong)>();
        while (reader is { Remaining: > 0, Failed: false })
        {
            ofTopics.Add((value[reader.Bytes16()].ToArray(), reader.U64()));
        }

        // If it is malformed, a client wrote it before the prefix was reserved.
        return reader.Failed ? None : new TrimMarks(ofAll, [.. ofTopics]);
    }

    public ulong Of(ReadOnlySpan<byte> topic)
    {
        foreach ((byte[] known, ulong mark) in OfTopics)
        {
            if (topic.SequenceEqual(known))
            {
                return mark;
            }
        }

        return OfAll;
    }

    public byte[] Encode()
    {
        var writer = new WireWriter();
        writer.U64(OfAll);
        foreach ((byte[] topic, ulong mark) in OfTopics)
        {
            writer.Bytes16(topic);
            writer.U64(mark);
        }

        return writer.ToArray();
    }
}
