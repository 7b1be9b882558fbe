using System.Buffers;

namespace Lattice.Core.Storage;

/// <summary>A batch of a <see cref="BufferedStateEngine"/>: a list of writes in one reusable buffer.</summary>
internal sealed class RowBatch : StateBatch
{
    private const int FirstBytes = 16 << 10;

    private readonly List<(WriteKind Kind, int Start, int KeyLength, int ValueLength)> _writes = [];
    private byte[] _bytes = ArrayPool<byte>.Shared.Rent(FirstBytes);
    private int _length;

    private enum WriteKind
    {
        Put,
        Delete,
        DeleteRange,
    }

    /// <summary>Whether the batch deletes ranges, which only the inner engine supports.</summary>
    public bool HasRanges { get; private set; }

    public override void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Add(WriteKind.Put, key, value);

    public override void Delete(ReadOnlySpan<byte> key) => Add(WriteKind.Delete, key, default);

    public override void DeleteRange(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        HasRanges = true;
        Add(WriteKind.DeleteRange, from, to);
    }

    /// <summary>Whether the batch writes a key from <paramref name="from"/> (inclusive) to <paramref name="to"/> (exclusive).</summary>
    public bool Touches(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        foreach ((_, int start, int keyLength, _) in _writes)
        {
            ReadOnlySpan<byte> key = _bytes.AsSpan(start, keyLength);
            if (key.SequenceCompareTo(from) >= 0 && key.SequenceCompareTo(to) < 0)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Writes to a memtable; only valid without ranges.</summary>
    public void WriteTo(MemTable layer)
    {
        foreach ((WriteKind kind, int start, int keyLength, int valueLength) in _writes)
        {
            ReadOnlySpan<byte> key = _bytes.AsSpan(start, keyLength);
            if (kind == WriteKind.Put)
            {
                layer.Put(key, _bytes.AsSpan(start + keyLength, valueLength));
            }
            else
            {
                layer.Remove(key);
            }
        }
    }

    /// <summary>Adds the writes to a batch of the inner engine, in the same order.</summary>
    public void WriteTo(StateBatch batch)
    {
        foreach ((WriteKind kind, int start, int keyLength, int valueLength) in _writes)
        {
            ReadOnlySpan<byte> key = _bytes.AsSpan(start, keyLength);
            ReadOnlySpan<byte> value = _bytes.AsSpan(start + keyLength, valueLength);
            switch (kind)
            {
                case WriteKind.Put:
                    batch.Put(key, value);
                    break;
                case WriteKind.Delete:
                    batch.Delete(key);
                    break;
                default:
                    batch.DeleteRange(key, value);
                    break;
            }
        }
    }

    public override void Clear()
    {
        _writes.Clear();
        _length = 0;
        HasRanges = false;
    }

    public override void Dispose()
    {
        Clear();
        ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = [];
    }

    private void Add(WriteKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        int end = checked(_length + key.Length + value.Length);
        if (end > _bytes.Length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(end, 2 * _bytes.Length));
            _bytes.AsSpan(0, _length).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_bytes);
            _bytes = larger;
        }

        key.CopyTo(_bytes.AsSpan(_length));
        value.CopyTo(_bytes.AsSpan(_length + key.Length));
        _writes.Add((kind, _length, key.Length, value.Length));
        _length = end;
    }
}
