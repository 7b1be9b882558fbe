using System.Buffers.Binary;
using System.IO.Hashing;
using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.Storage;
using Lattice.Protocol;
using ZstdSharp;

namespace Lattice.Core.State;

/// <summary>
/// The state of a group at one log position, as a stream of blocks: a header, the rows in key order, an end. The blocks are
/// created while they are read, from an engine snapshot. Memory use therefore does not depend on the size of the state. Any
/// thread may read it, one at a time.
/// </summary>
internal sealed class GroupSnapshot : IDisposable
{
    // Fast rather than small: the stream competes with the group's work.
    internal const int CompressionLevel = 1;

    private readonly IStateSnapshot _view;
    private readonly SnapshotHeader _header;
    private readonly uint _epoch;
    private bool _disposed;

    internal GroupSnapshot(IStateSnapshot view, SnapshotHeader header, uint epoch)
    {
        _view = view;
        _header = header;
        _epoch = epoch;
        Metadata = new SnapshotMetadata(header.Meta.Applied, header.Configuration);
    }

    public uint Group => _header.Group;

    /// <summary>Position and members of the snapshot.</summary>
    public SnapshotMetadata Metadata { get; }

    internal SnapshotHeader Header => _header;

    /// <summary>A cursor over records and sessions, which are adjacent. The expiry index is derived from the records.</summary>
    internal IStateCursor Rows() =>
        RecordRows.Cursor(_view, StateKeys.Prefix(Group, _epoch, RowKind.Record), StateKeys.Prefix(Group, _epoch, RowKind.Expiry));

    /// <summary>A cursor over the records from a key on.</summary>
    internal IStateCursor RecordsFrom(ReadOnlySpan<byte> key) =>
        RecordRows.Cursor(_view, new StateKeys(Group, _epoch).Record(key).ToArray(), StateKeys.Prefix(Group, _epoch, RowKind.Session));

    /// <summary>Verifies the metadata rows, which are otherwise only read when the node starts.</summary>
    /// <exception cref="StateDivergenceException">A row is damaged.</exception>
    internal void CheckMeta()
    {
        byte[] root = _view.Get(StateKeys.Root(Group)) ?? throw GroupMeta.Damaged(Group);
        byte[] meta = _view.Get(StateKeys.Prefix(Group, _epoch, RowKind.Meta)) ?? throw GroupMeta.Damaged(Group);
        byte[] configuration = _view.Get(StateKeys.Prefix(Group, _epoch, RowKind.Configuration)) ?? throw GroupMeta.Damaged(Group);
        var expected = new WireWriter();
        _header.Meta.EncodeTo(expected);
        if (
            !root.AsSpan().SequenceEqual(GroupMeta.EncodeRoot(_epoch))
            || !meta.AsSpan().SequenceEqual(expected.Written)
            || !configuration.AsSpan().SequenceEqual(ConfigurationCodec.Encode(_header.Configuration))
        )
        {
            throw GroupMeta.Damaged(Group);
        }
    }

    internal DigestTable ReadDigests()
    {
        var digests = new DigestTable(Group);
        digests.Load(_view, new StateKeys(Group, _epoch));
        return digests;
    }

    internal IStateCursor Expiries() =>
        _view.Cursor(StateKeys.Prefix(Group, _epoch, RowKind.Expiry), StateKeys.Prefix(Group, _epoch, RowKind.Expiry + 1));

    /// <summary>The value of a record; null if there is none.</summary>
    internal byte[]? ReadRecord(ReadOnlySpan<byte> key) =>
        RecordRows.Get(_view, new StateKeys(Group, _epoch).Record(key)) is { } row ? row[StateRecord.HeaderSize..] : null;

    /// <summary>Whether there is a record that matches its own hash.</summary>
    internal bool IsSound(ReadOnlySpan<byte> key) =>
        RecordRows.Get(_view, new StateKeys(Group, _epoch).Record(key)) is { } row && StateRecord.IsSound(Group, key, row);

    /// <summary>Whether there is a record that does not match its own hash.</summary>
    internal bool IsDamaged(ReadOnlySpan<byte> key) =>
        RecordRows.Get(_view, new StateKeys(Group, _epoch).Record(key)) is { } row && !StateRecord.IsSound(Group, key, row);

    /// <summary>Reports a record that does not match its own hash. Reads it again to tell whether the damage is permanent.</summary>
    internal StateDivergenceException RecordDamaged(DivergencePhase phase, ReadOnlySpan<byte> key, ReadOnlySpan<byte> row)
    {
        byte[]? again = RecordRows.Get(_view, new StateKeys(Group, _epoch).Record(key));
        bool isSoundNow = again is not null && StateRecord.IsSound(Group, key, again);
        return new StateDivergenceException(
            new Divergence
            {
                Kind = DivergenceKind.RecordChecksum,
                Phase = phase,
                Group = Group,
                Entry = _header.Meta.Applied,
                Message = $"A stored record of group {Group} is damaged: its checksum does not match.",
                Buckets = [new DivergentBucket(DigestTable.BucketOf(key))],
                Records = [new DivergentRecord(key.ToArray(), row.ToArray(), isSoundNow ? again : null, isSoundNow)],
                Checks = new DivergenceChecks { ReadRepeatedAgrees = isSoundNow, RecordChecksumsHold = false },
            }
        );
    }

    /// <summary>The blocks in order, each slightly larger than 256 KiB at most. Can be enumerated once.</summary>
    /// <param name="inOnePlace">
    /// Whether all blocks share one buffer, so that a block is valid only until the next one; otherwise each has its own array.
    /// .NET reclaims arrays of this size late: reading a whole state at full speed would leave hundreds of megabytes of them.
    /// </param>
    public IEnumerable<ReadOnlyMemory<byte>> Blocks(bool inOnePlace = false)
    {
        byte[]? place = inOnePlace ? new byte[SnapshotBlock.MaxSize] : null;
        using var compressor = new Compressor(CompressionLevel);
        byte[] scratch = new byte[SnapshotBlock.MaxContent];
        byte[] content = new byte[SnapshotBlock.MaxContent];
        var checksum = new XxHash128();
        uint number = 0;
        yield return SnapshotBlock.Encode(SnapshotBlockKind.Header, number++, _header.Encode(), compressor: null, scratch, place);

        // The receiver rebuilds the expiry index.
        using IStateCursor cursor = Rows();
        var digests = new DigestTable(Group);
        digests.SetConfiguration(_header.Configuration);
        var rows = new RowStream(this, cursor, digests);
        for (int length = rows.Read(content); length > 0; length = rows.Read(content))
        {
            checksum.Append(content.AsSpan(0, length));
            yield return SnapshotBlock.Encode(SnapshotBlockKind.Rows, number++, content.AsSpan(0, length), compressor, scratch, place);
        }

        CheckDigest(digests);
        var end = new SnapshotEnd(rows.Count, checksum.GetCurrentHashAsUInt128());
        yield return SnapshotBlock.Encode(SnapshotBlockKind.End, number, end.Encode(), compressor: null, scratch, place);
    }

    public void Dispose()
    {
        if (!_disposed)
        {
            _disposed = true;
            _view.Dispose();
        }
    }

    /// <summary>
    /// Throws if the rows do not match the stored digest. The last block is then missing, which makes the snapshot invalid, so
    /// damaged state cannot spread.
    /// </summary>
    private void CheckDigest(DigestTable digests)
    {
        if (digests.Total(_header.Meta.Applied, _header.Meta.Revision, _header.Meta.ClockMs) != _header.Meta.Digest)
        {
            throw new StateDivergenceException(
                new Divergence
                {
                    Kind = DivergenceKind.StoredDigest,
                    Phase = DivergencePhase.Snapshot,
                    Group = Group,
                    Entry = _header.Meta.Applied,
                    Message =
                        $"The rows of group {Group} at entry {_header.Meta.Applied.Index} do not have the digest that is stored with them.",
                }
            );
        }
    }

    /// <summary>
    /// The rows of a cursor as one stream of bytes, split anywhere. Format of a row: <c>key length u32, value length u32, key,
    /// value</c>.
    /// </summary>
    private sealed class RowStream(GroupSnapshot snapshot, IStateCursor cursor, DigestTable digests)
    {
        private readonly byte[] _lengths = new byte[8];
        private int _offset;
        private bool _open;

        public ulong Count { get; private set; }

        public int Read(Span<byte> content)
        {
            int filled = 0;
            while (filled < content.Length && (_open || Open()))
            {
                ReadOnlySpan<byte> key = cursor.Key[(StateKeys.PrefixSize - 1)..];
                ReadOnlySpan<byte> value = cursor.Value;
                int before = filled;
                filled += CopyPart(_lengths, 0, content[filled..]);
                filled += CopyPart(key, _lengths.Length, content[filled..]);
                filled += CopyPart(value, _lengths.Length + key.Length, content[filled..]);
                _offset += filled - before;
                _open = _offset < _lengths.Length + key.Length + value.Length;
            }

            return filled;
        }

        private bool Open()
        {
            if (!cursor.Next())
            {
                return false;
            }

            BinaryPrimitives.WriteUInt32LittleEndian(_lengths, (uint)(cursor.Key.Length - StateKeys.PrefixSize + 1));
            BinaryPrimitives.WriteUInt32LittleEndian(_lengths.AsSpan(4), (uint)cursor.Value.Length);
            _offset = 0;
            Count++;
            ReadOnlySpan<byte> key = cursor.Key[StateKeys.PrefixSize..];
            return digests.Add((RowKind)cursor.Key[StateKeys.PrefixSize - 1], key, cursor.Value)
                ? _open = true
                : throw snapshot.RecordDamaged(DivergencePhase.Snapshot, key, cursor.Value);
        }

        /// <summary>
        /// Copies the bytes of a part that are not copied yet. The part begins at offset <paramref name="start"/> of the row.
        /// </summary>
        private int CopyPart(ReadOnlySpan<byte> part, int start, Span<byte> space)
        {
            int done = Math.Max(0, _offset - start);
            if (done >= part.Length)
            {
                return 0;
            }

            ReadOnlySpan<byte> rest = part[done..];
            int length = Math.Min(rest.Length, space.Length);
            rest[..length].CopyTo(space);
            return length;
        }
    }
}
