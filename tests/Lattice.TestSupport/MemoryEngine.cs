using Lattice.Core.Disk;
using Lattice.Core.Storage;

namespace Lattice.TestSupport;

/// <summary>An in-memory state engine that is cheap to open, so that thousands of short histories can each have their own.</summary>
public sealed class MemoryEngine : IStateEngine
{
    private List<(byte[] Key, byte[] Value)> _rows = [];

    /// <summary>Whether the volume is full.</summary>
    public bool IsFull { get; set; }

    public IReadOnlyList<(byte[] Key, byte[] Value)> Rows => _rows;

    public StateBatch CreateBatch() => new Batch();

    public void Write(StateBatch batch)
    {
        if (IsFull)
        {
            throw new DiskFullException("The volume of the state is full.");
        }

        foreach ((byte[] key, byte[]? value, byte[]? to) in ((Batch)batch).Writes)
        {
            if (to is not null)
            {
                int first = Place(_rows, key, out _);
                _rows.RemoveRange(first, Place(_rows, to, out _) - first);
                continue;
            }

            int place = Place(_rows, key, out bool isThere);
            if (isThere)
            {
                _rows.RemoveAt(place);
            }

            if (value is not null)
            {
                _rows.Insert(place, (key, value));
            }
        }
    }

    /// <summary>Replaces a row without the state machine's knowledge; null: deletes it.</summary>
    public void Tamper(ReadOnlySpan<byte> key, byte[]? value)
    {
        using var batch = new Batch();
        if (value is null)
        {
            batch.Delete(key);
        }
        else
        {
            batch.Put(key, value);
        }

        Write(batch);
    }

    public IStateSnapshot Snapshot() => new View([.. _rows]);

    public void Flush() { }

    public int Reads { get; private set; }

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        Reads++;
        return Get(_rows, key);
    }

    // Like a cursor of the real engine, it does not see later writes.
    public IStateCursor Cursor(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) => new Walk(_rows, from.Span, to.Span);

    public void Dispose() { }

    private static byte[]? Get(List<(byte[] Key, byte[] Value)> rows, ReadOnlySpan<byte> key) =>
        Place(rows, key, out bool isThere) is var place && isThere ? [.. rows[place].Value] : null;

    private static int Place(List<(byte[] Key, byte[] Value)> rows, ReadOnlySpan<byte> key, out bool isThere)
    {
        (int low, int high) = (0, rows.Count);
        isThere = false;
        while (low < high)
        {
            int middle = (low + high) / 2;
            int order = key.SequenceCompareTo(rows[middle].Key);
            if (order == 0)
            {
                isThere = true;
                return middle;
            }

            (low, high) = order < 0 ? (low, middle) : (middle + 1, high);
        }

        return low;
    }

    private sealed class View(List<(byte[] Key, byte[] Value)> rows) : IStateSnapshot
    {
        public byte[]? Get(ReadOnlySpan<byte> key) => MemoryEngine.Get(rows, key);

        public IStateCursor Cursor(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) => new Walk(rows, from.Span, to.Span);

        public void Dispose() { }
    }

    private sealed class Walk : IStateCursor
    {
        private readonly List<(byte[] Key, byte[] Value)> _passed;
        private int _at = -1;

        public Walk(List<(byte[] Key, byte[] Value)> rows, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
        {
            int first = Place(rows, from, out _);
            _passed = rows.GetRange(first, Math.Max(0, Place(rows, to, out _) - first));
        }

        public ReadOnlySpan<byte> Key => _passed[_at].Key;

        public ReadOnlySpan<byte> Value => _passed[_at].Value;

        public bool Next()
        {
            _at = Math.Min(_at + 1, _passed.Count);
            return _at < _passed.Count;
        }

        public void Dispose() { }
    }

    private sealed class Batch : StateBatch
    {
        public List<(byte[] Key, byte[]? Value, byte[]? To)> Writes { get; } = [];

        public override void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Writes.Add((key.ToArray(), value.ToArray(), null));

        public override void Delete(ReadOnlySpan<byte> key) => Writes.Add((key.ToArray(), null, null));

        public override void DeleteRange(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
            Writes.Add((from.ToArray(), null, to.ToArray()));

        public override void Clear() => Writes.Clear();

        public override void Dispose() => Writes.Clear();
    }
}
