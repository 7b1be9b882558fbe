namespace Lattice.Core.Commands;

/// <summary>Tells whether a write batch can be retried after its outcome was lost.</summary>
public static class RetrySafety
{
    /// <summary>Returns the client to whose session a write batch belongs; zero if it has none, or is malformed.</summary>
    public static UInt128 ClientOf(ReadOnlySpan<byte> batch) =>
        WriteBatchReader.TryReadHeader(batch, out WriteBatchReader header) ? header.Client : UInt128.Zero;

    /// <summary>
    /// True if the batch belongs to a session and each command has a sequence number. The state machine then answers a retry with
    /// the first result.
    /// </summary>
    public static bool IsSafe(ReadOnlySpan<byte> batch)
    {
        var command = new ParsedCommand();
        if (!WriteBatchReader.TryOpen(batch, command, out WriteBatchReader reader, out _) || reader.Client == UInt128.Zero)
        {
            return false;
        }

        for (int i = 0; i < reader.Count; i++)
        {
            if (!reader.TryRead(command) || command.Sequence == 0)
            {
                return false;
            }
        }

        return true;
    }
}
