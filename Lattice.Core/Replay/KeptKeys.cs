using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Log;
using Lattice.Core.Snapshots;
using Lattice.Core.State;
using Lattice.Core.Wire;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Replay;

/// <summary>
/// The keys that a group may have had when the cluster left a node's history. The node's state has moved on, so they come from its log and
/// a snapshot file that the log continues.
/// </summary>
/// <param name="disk">The node's disk.</param>
/// <param name="snapshotFolder">The folder with its snapshot files.</param>
/// <param name="log">The log of the group.</param>
/// <param name="mayBeKept">Whether the cluster may have an entry.</param>
internal sealed class KeptKeys(IDisk disk, string snapshotFolder, GroupLog log, Func<LogPosition, bool> mayBeKept)
{
    /// <summary>Removes these keys from a set. Returns false if the node's files do not tell them.</summary>
    public bool TryRemoveFrom(HashSet<byte[]> keys)
    {
        bool isLogWhole = log.Compacted.Index <= GroupRecord.FirstEntry.Index;
        if (!isLogWhole && !disk.List(snapshotFolder).Any(name => TryRemoveKeysOfSnapshot(name, keys)))
        {
            return false;
        }

        var command = new ParsedCommand();
        foreach (Entry entry in log.EntriesAfter(log.Compacted.Index).TakeWhile(next => mayBeKept(new LogPosition(next.Index, next.Term))))
        {
            foreach (ReadOnlyMemory<byte> batch in entry.Kind == EntryKind.Command ? EntryPayload.Decode(entry.Data).Batches : [])
            {
                RemoveWrittenKeys(batch.Span, command, keys);
            }
        }

        return true;
    }

    private static void RemoveWrittenKeys(ReadOnlySpan<byte> batch, ParsedCommand command, HashSet<byte[]> keys)
    {
        if (!WriteBatchReader.TryReadHeader(batch, out WriteBatchReader reader))
        {
            return;
        }

        for (int i = 0; i < reader.Count && reader.TryRead(command); i++)
        {
            foreach (ref readonly ParsedOperation operation in command.Operations)
            {
                if (operation.Kind is OperationKind.Put or OperationKind.Increment or Operation.Import)
                {
                    keys.Remove(KeyOfRecord(batch[operation.Key]));
                }
            }
        }
    }

    /// <summary>An intent may become the record of its key.</summary>
    private static byte[] KeyOfRecord(ReadOnlySpan<byte> key) =>
        (SystemKeys.KindOf(key) == SystemKind.Intent ? SystemKeys.LockedKey(key) : key).ToArray();

    private bool TryRemoveKeysOfSnapshot(string name, HashSet<byte[]> keys)
    {
        try
        {
            using SnapshotFileReader file = SnapshotFile.Open(disk, Path.Combine(snapshotFolder, name));
            if (file.Sections.FirstOrDefault(section => section.Group == log.Id && IsContinuedByLog(section.Position)) is not { } found)
            {
                return false;
            }

            foreach (SnapshotRecord record in file.ReadRecords(found, prefix: default))
            {
                keys.Remove(KeyOfRecord(record.Key.Span));
            }

            return true;
        }
        catch (SnapshotCorruptException)
        {
            // The file is unfinished or damaged. Another one may serve.
            return false;
        }
    }

    private bool IsContinuedByLog(LogPosition snapshot) =>
        snapshot.Index >= log.Compacted.Index
        && snapshot.Index <= log.LastIndex
        && log.Term(snapshot.Index) == snapshot.Term
        && mayBeKept(snapshot);
}
