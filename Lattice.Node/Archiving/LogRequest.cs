using Lattice.Core.Consensus;
using Lattice.Core.Replay;
using Lattice.Protocol;

namespace Lattice.Node.Archiving;

/// <summary>Asks a node for the next entries of the groups that it leads, and tells it how far the archive is.</summary>
/// <param name="NewestMs">The newest moment that can be restored; 0: none.</param>
/// <param name="VerifiedMs">Time of the last verification; 0: none.</param>
/// <param name="Snapshot">Id of the snapshot that the archiver is reading, which must stay open.</param>
internal sealed record LogRequest(ulong NewestMs, ulong VerifiedMs, ulong Snapshot, IReadOnlyList<LogCursor> Cursors)
{
    public static LogRequest Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new WireReader(bytes);
        (ulong newestMs, ulong verifiedMs, ulong snapshot) = (reader.U64(), reader.U64(), reader.U64());
        var cursors = new List<LogCursor>();
        for (uint left = reader.U32(); left > 0 && !reader.Failed; left--)
        {
            cursors.Add(new LogCursor(reader.U32(), reader.U64(), new LogPosition(reader.U64(), reader.U64()), reader.U8() != 0));
        }

        return reader.AtEnd
            ? new LogRequest(newestMs, verifiedMs, snapshot, cursors)
            : throw new InvalidDataException("A request is malformed.");
    }

    public byte[] Encode()
    {
        var writer = new WireWriter();
        writer.U64(NewestMs);
        writer.U64(VerifiedMs);
        writer.U64(Snapshot);
        writer.U32((uint)Cursors.Count);
        foreach (LogCursor cursor in Cursors)
        {
            writer.U32(cursor.Group);
            writer.U64(cursor.Archived);
            writer.U64(cursor.Collected.Index);
            writer.U64(cursor.Collected.Term);
            writer.U8(cursor.IsLacking ? (byte)1 : (byte)0);
        }

        return writer.ToArray();
    }
}
