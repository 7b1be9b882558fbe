using System.Collections.Immutable;
using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Commands;

/// <summary>A key prefix whose changes a group records.</summary>
/// <param name="Prefix">The prefix.</param>
/// <param name="Since">The changes after this revision are recorded.</param>
/// <param name="Renewed">Revision at which a watch last requested it.</param>
internal sealed record Topic(byte[] Prefix, ulong Since, ulong Renewed);

/// <summary>The topics of a group. Writes to other keys cost no history. Immutable; stored as one system record.</summary>
/// <param name="Topics">The topics.</param>
/// <param name="Revision">Revision of the record; 0 if there is none.</param>
internal sealed record TopicTable(ImmutableArray<Topic> Topics, ulong Revision)
{
    // Further topics are shortened to one byte, which bounds the table.
    private const int MaxLongTopics = 32;

    public static TopicTable Empty { get; } = new([], 0);

    public bool IsEmpty => Topics.IsEmpty;

    public static TopicTable Decode(ReadOnlySpan<byte> value, ulong revision)
    {
        var reader = new WireReader(value);
        var topics = new List<Topic>();
        while (reader is { Remaining: > 0, Failed: false })
        {
            topics.Add(new Topic(value[reader.Bytes16()].ToArray(), OrOwn(reader.U64()), OrOwn(reader.U64())));
        }

        return new TopicTable(reader.Failed ? [] : [.. topics], revision);

        // The writer cannot know the revision of the record, so 0 stands for it.
        ulong OrOwn(ulong stored) => stored == 0 ? revision : stored;
    }

    public bool Covers(ReadOnlySpan<byte> key)
    {
        foreach (Topic topic in Topics)
        {
            if (key.StartsWith(topic.Prefix))
            {
                return true;
            }
        }

        return false;
    }

    public Topic? Find(ReadOnlySpan<byte> prefix)
    {
        foreach (Topic topic in Topics)
        {
            if (prefix.SequenceEqual(topic.Prefix))
            {
                return topic;
            }
        }

        return null;
    }

    /// <summary>The prefix under which the group records a requested one.</summary>
    public ReadOnlySpan<byte> Choose(ReadOnlySpan<byte> wanted) =>
        wanted.Length > 1 && Topics.Length >= MaxLongTopics && Find(wanted) is null ? wanted[..1] : wanted;

    /// <summary>Adds a topic, or renews it.</summary>
    public TopicTable With(ReadOnlySpan<byte> prefix) =>
        this with
        {
            Topics = Find(prefix) is { } known
                ? Topics.Replace(known, known with { Renewed = 0 })
                : Topics.Add(new Topic(prefix.ToArray(), 0, 0)),
        };

    /// <summary>A command that stores the table, unless it has changed since it was read.</summary>
    public Command Store()
    {
        var writer = new WireWriter();
        foreach (Topic topic in Topics)
        {
            writer.Bytes16(topic.Prefix);
            writer.U64(topic.Since);
            writer.U64(topic.Renewed);
        }

        byte[] key = SystemKeys.Topics;
        return new Command(
            [Revision == 0 ? Condition.IsAbsent(key) : Condition.HasRevision(key, Revision)],
            [IsEmpty ? Operation.Delete(key) : Operation.Put(key, writer.ToArray())]
        );
    }
}
