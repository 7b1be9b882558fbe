namespace Lattice.Core.Commands;

/// <summary>Finds commands in a client's write batch.</summary>
internal static class CommandSearch
{
    /// <summary>Returns the numbers of the commands that match. The search ends at the first malformed command.</summary>
    public static List<int> Find(ReadOnlySpan<byte> batch, Func<ParsedCommand, ReadOnlySpan<byte>, bool> matches)
    {
        var found = new List<int>();
        var command = new ParsedCommand();
        if (WriteBatchReader.TryReadHeader(batch, out WriteBatchReader reader))
        {
            for (int i = 0; i < reader.Count && reader.TryRead(command); i++)
            {
                if (matches(command, batch))
                {
                    found.Add(i);
                }
            }
        }

        return found;
    }
}
