using Lattice.Grains.Requests;

namespace Lattice.Core.Commands;

/// <summary>
/// Recognizes the writes that the Orleans providers need to deliver stored events, to start a silo and to use its indexes. They add
/// hardly any bytes. Without them, an application at its quota could not free any.
/// </summary>
internal static class ProviderUpkeep
{
    /// <summary>Returns the numbers of these commands.</summary>
    public static List<int> InWrites(ReadOnlySpan<byte> batch)
    {
        var found = new List<int>();
        var command = new ParsedCommand();
        if (WriteBatchReader.TryReadHeader(batch, out WriteBatchReader reader))
        {
            for (int i = 0; i < reader.Count && reader.TryRead(command); i++)
            {
                if (IsUpkeep(command, batch))
                {
                    found.Add(i);
                }
            }
        }

        return found;
    }

    /// <summary>A command may move an event within its queue, but not add one.</summary>
    private static bool IsUpkeep(ParsedCommand command, ReadOnlySpan<byte> batch)
    {
        int addedEvents = 0;
        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            ReadOnlySpan<byte> key = batch[operation.Key];
            if (!IsOfStreams(key) && !DescribesIndex(key))
            {
                return false;
            }

            if (IsEvent(key) && operation.Kind is OperationKind.Put or OperationKind.Delete)
            {
                addedEvents += operation.Kind == OperationKind.Put ? 1 : -1;
            }
        }

        return addedEvents <= 0;
    }

    /// <summary>The records of a queue, and those that remember implicit subscribers.</summary>
    private static bool IsOfStreams(ReadOnlySpan<byte> key) => Has(key, "/streams/{"u8) || Has(key, "/streams/subscribers/"u8);

    private static bool IsEvent(ReadOnlySpan<byte> key) => Has(key, "}/events/"u8) || Has(key, "}/dead/"u8);

    /// <summary>The progress of an index, and the records by which silos announce that they have it.</summary>
    private static bool DescribesIndex(ReadOnlySpan<byte> key) =>
        (Has(key, "/indexes/"u8) || Has(key, "/unique-indexes/"u8))
        && !Has(key, "/entries/"u8)
        && (key.EndsWith("/progress"u8) || Has(key, "/silos/"u8));

    private static bool Has(ReadOnlySpan<byte> key, ReadOnlySpan<byte> part) => key.IndexOf(part) >= 0;
}
