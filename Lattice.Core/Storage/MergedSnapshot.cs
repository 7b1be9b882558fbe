namespace Lattice.Core.Storage;

/// <summary>A snapshot of an engine below sealed memtables, the newest first.</summary>
internal sealed class MergedSnapshot(MemTable[] layers, IStateSnapshot below) : IStateSnapshot
{
    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        var hashed = new HashedKey(key);
        foreach (MemTable layer in layers)
        {
            if (layer.TryGet(hashed, out byte[]? value))
            {
                return value;
            }
        }

        return below.Get(key);
    }

    public IStateCursor Cursor(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) => Merge(from, to, below.Cursor(from, to));

    public IStateCursor BoundedCursor(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) => Merge(from, to, below.BoundedCursor(from, to));

    private MergingCursor Merge(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to, IStateCursor stored)
    {
        foreach (MemTable layer in layers)
        {
            layer.Retain();
        }

        return new MergingCursor(MemTableRange.Of(layers, from, to), stored);
    }

    // The memtables are not released: another thread may still read from here, and their memory must not be reused.
    public void Dispose() => below.Dispose();
}
