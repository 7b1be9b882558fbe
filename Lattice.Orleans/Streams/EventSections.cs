using Orleans.Serialization.Buffers;
using Orleans.Serialization.Codecs;
using Orleans.Serialization.Session;
using Orleans.Serialization.WireProtocol;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Orleans' serializer writes the parameters of a record, and the members of each base class, as a section. Their lengths are all that an
/// event shows of a class that is not in the layout.
/// </summary>
internal static class EventSections
{
    /// <summary>Returns the numbers of members in all sections of an encoded event, in ascending order.</summary>
    public static List<int> LengthsIn(ReadOnlyMemory<byte> value, SerializerSessionPool sessions)
    {
        using SerializerSession session = sessions.GetSession();
        var reader = Reader.Create(value[1..], session);
        List<int> lengths = [];
        Stack<int> outer = [];
        int members = 0;
        do
        {
            Field field = reader.ReadFieldHeader();
            if (field.IsEndObject)
            {
                members = outer.Pop();
            }
            else if (field.IsEndBaseFields)
            {
                lengths.Add(members);
                members = 0;
            }
            else if (field.WireType == WireType.TagDelimited)
            {
                outer.Push(members + 1);
                members = 0;
            }
            else
            {
                reader.SkipField(field);
                members++;
            }
        } while (outer.Count > 0);

        lengths.Sort();
        return lengths;
    }
}
