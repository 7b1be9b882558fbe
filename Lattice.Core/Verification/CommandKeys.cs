using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Wire;

namespace Lattice.Core.Verification;

/// <summary>The keys in the conditions and operations of an entry's commands.</summary>
internal static class CommandKeys
{
    /// <summary>The keys, including duplicates.</summary>
    public static IReadOnlyList<byte[]> Of(Entry entry)
    {
        var keys = new List<byte[]>();
        if (entry.Kind != EntryKind.Command || !EntryPayload.TryDecode(entry.Data, out EntryPayload? payload))
        {
            return keys;
        }

        var command = new ParsedCommand();
        for (int i = 0; i < payload.Batches.Count; i++)
        {
            ReadOnlySpan<byte> batch = payload.Batches[i].Span;
            if (!WriteBatchReader.TryOpen(batch, command, out WriteBatchReader reader, out int count))
            {
                continue;
            }

            while (count-- > 0 && reader.TryRead(command))
            {
                foreach (Range key in command.Keys())
                {
                    keys.Add(batch[key].ToArray());
                }
            }
        }

        return keys;
    }
}
