using System.IO.Hashing;
using Lattice.Core.Consensus;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Protocol;
using ZstdSharp;

namespace Lattice.Core.Snapshots;

/// <summary>Decides whether a record changes in a snapshot.</summary>
/// <param name="key">The record's key.</param>
/// <param name="value">Its value.</param>
/// <param name="replacement">The new value; null removes the record.</param>
public delegate bool RecordChange(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, out byte[]? replacement);

/// <summary>
/// Changes the snapshot of a group. The digest is adjusted by the change and never computed again, so it still detects damaged rows.
/// </summary>
internal static class SnapshotRewrite
{
    /// <summary>The blocks of a group with other members.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> WithMembers(SnapshotFileReader file, SnapshotSection section, Configuration members) =>
        file.Blocks(section).Skip(1).Prepend(Header(file.ReadHeader(section), members, removed: 0));

    /// <summary>The blocks of a group with other members and changed records. Memory use does not depend on its size.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> WithRecords(
        SnapshotFileReader file,
        SnapshotSection section,
        Configuration members,
        RecordChange change
    )
    {
        // The header comes first, and has the digest. So the group is read twice.
        var trial = new ChangedRows(section.Group, change);
        foreach (byte[] _ in RowBytes(file, section, trial)) { }

        return trial.HasChanges
            ? RowBlocks(file, section, change).Prepend(Header(file.ReadHeader(section), members, trial.Removed))
            : WithMembers(file, section, members);
    }

    private static IEnumerable<ReadOnlyMemory<byte>> RowBlocks(SnapshotFileReader file, SnapshotSection section, RecordChange change)
    {
        var rows = new ChangedRows(section.Group, change);
        using var compressor = new Compressor(GroupSnapshot.CompressionLevel);
        byte[] scratch = new byte[SnapshotBlock.MaxContent];
        var checksum = new XxHash128();
        uint number = 1;
        foreach (byte[] content in RowBytes(file, section, rows))
        {
            checksum.Append(content);
            yield return SnapshotBlock.Encode(SnapshotBlockKind.Rows, number++, content, compressor, scratch);
        }

        yield return Block(SnapshotBlockKind.End, number, new SnapshotEnd(rows.Count, checksum.GetCurrentHashAsUInt128()).Encode());
    }

    /// <summary>The changed rows, in pieces that fit into a block.</summary>
    private static IEnumerable<byte[]> RowBytes(SnapshotFileReader file, SnapshotSection section, ChangedRows rows)
    {
        using var parser = new SnapshotParser(section.Group, section.Position, rows);
        foreach (ReadOnlyMemory<byte> block in file.Blocks(section))
        {
            parser.Add(block.Span);
            foreach (byte[] piece in rows.Stream.ToArray().Chunk(SnapshotBlock.MaxContent))
            {
                yield return piece;
            }

            rows.Stream.Clear();
        }

        if (!parser.IsComplete)
        {
            throw new SnapshotCorruptException($"The snapshot of group {section.Group} has no end.");
        }
    }

    private static ReadOnlyMemory<byte> Header(SnapshotHeader header, Configuration members, UInt128 removed)
    {
        UInt128 change = DigestTable.HashOf(header.Group, members) - DigestTable.HashOf(header.Group, header.Configuration) - removed;
        GroupMeta meta = header.Meta with { Digest = header.Meta.Digest + change };
        return Block(SnapshotBlockKind.Header, 0, new SnapshotHeader(header.Group, meta, members).Encode());
    }

    private static ReadOnlyMemory<byte> Block(SnapshotBlockKind kind, uint number, byte[] content) =>
        SnapshotBlock.Encode(kind, number, content, compressor: null, scratch: []);

    private sealed class ChangedRows(uint group, RecordChange change) : ISnapshotRows
    {
        public WireWriter Stream { get; } = new();

        public ulong Count { get; private set; }

        /// <summary>Sum of the hashes of the former records, less those of the new ones.</summary>
        public UInt128 Removed { get; private set; }

        public bool HasChanges { get; private set; }

        public void Row(RowKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            if (kind != RowKind.Record || !change(key, value[StateRecord.HeaderSize..], out byte[]? changed))
            {
                Add(kind, key, value);
                return;
            }

            var former = new RowView(value);
            HasChanges = true;
            Removed += former.Hash;
            if (changed is not null)
            {
                var record = new StateRecord(group, key, former.Revision, former.ExpiryMs, changed);
                Removed -= record.Hash;
                Add(kind, key, record.Row.Span);
            }
        }

        private void Add(RowKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            Stream.U32((uint)key.Length + 1);
            Stream.U32((uint)value.Length);
            Stream.U8((byte)kind);
            Stream.Raw(key);
            Stream.Raw(value);
            Count++;
        }
    }
}
