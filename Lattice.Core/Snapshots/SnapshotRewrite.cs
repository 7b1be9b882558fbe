using System.IO.Hashing;
using Lattice.Core.Consensus;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Protocol;

namespace Lattice.Core.Snapshots;

/// <summary>
/// Changes the snapshot of a group. The digest is adjusted by the change and never computed again, so it still detects damaged rows.
/// </summary>
internal static class SnapshotRewrite
{
    /// <summary>The blocks of a group with other members.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> WithMembers(SnapshotFileReader file, SnapshotSection section, Configuration members) =>
        file.Blocks(section).Skip(1).Prepend(Header(file.ReadHeader(section), members, removed: 0));

    /// <summary>The blocks of a small group with other members and other values of some records. Holds the group in memory.</summary>
    /// <param name="values">By key. Null removes the record.</param>
    public static IEnumerable<ReadOnlyMemory<byte>> WithRecords(
        SnapshotFileReader file,
        SnapshotSection section,
        Configuration members,
        IReadOnlyDictionary<byte[], byte[]?> values
    )
    {
        var rows = new ChangedRows(section.Group, values);
        using var parser = new SnapshotParser(section.Group, section.Position, rows);
        foreach (ReadOnlyMemory<byte> block in file.Blocks(section))
        {
            parser.Add(block.Span);
        }

        yield return Header(parser.Header!, members, rows.Removed);
        byte[] stream = rows.Stream.ToArray();
        uint number = 1;
        foreach (byte[] content in stream.Chunk(SnapshotBlock.MaxContent))
        {
            yield return Block(SnapshotBlockKind.Rows, number++, content);
        }

        yield return Block(SnapshotBlockKind.End, number, new SnapshotEnd(rows.Count, XxHash128.HashToUInt128(stream)).Encode());
    }

    private static ReadOnlyMemory<byte> Header(SnapshotHeader header, Configuration members, UInt128 removed)
    {
        UInt128 change = DigestTable.HashOf(header.Group, members) - DigestTable.HashOf(header.Group, header.Configuration) - removed;
        GroupMeta meta = header.Meta with { Digest = header.Meta.Digest + change };
        return Block(SnapshotBlockKind.Header, 0, new SnapshotHeader(header.Group, meta, members).Encode());
    }

    private static ReadOnlyMemory<byte> Block(SnapshotBlockKind kind, uint number, byte[] content) =>
        SnapshotBlock.Encode(kind, number, content, compressor: null, scratch: []);

    private sealed class ChangedRows(uint group, IReadOnlyDictionary<byte[], byte[]?> values) : ISnapshotRows
    {
        public WireWriter Stream { get; } = new();

        public ulong Count { get; private set; }

        /// <summary>Sum of the hashes of the former records, less those of the new ones.</summary>
        public UInt128 Removed { get; private set; }

        public void Row(RowKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            if (kind != RowKind.Record || !values.TryGetValue(key.ToArray(), out byte[]? changed))
            {
                Add(kind, key, value);
                return;
            }

            var former = new RowView(value);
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
