using Lattice.Core.Storage;

namespace Lattice.Core.State;

/// <summary>
/// Reads the stored expiry index from a time on. It returns every row that is due, but may give up among deleted rows after them: each
/// record that was deleted or prolonged has left one there.
/// </summary>
internal sealed class ExpiryCursor(RecordStore store, ulong fromMs, ulong clockMs) : IStateCursor
{
    private IStateCursor _rows = Open(store, store.Keys.Expiry(fromMs, default).ToArray());

    public ReadOnlySpan<byte> Key => _rows.Key;

    public ReadOnlySpan<byte> Value => _rows.Value;

    public bool HasGivenUp => _rows.HasGivenUp;

    public bool Next()
    {
        while (!HasGivenUp && _rows.Next())
        {
            if (!HasGivenUp || StateKeys.ReadExpiry(Key, out _) > clockMs)
            {
                return true;
            }

            byte[] reached = Key.ToArray();
            _rows.Dispose();
            _rows = Open(store, reached);
        }

        return false;
    }

    public void Dispose() => _rows.Dispose();

    private static IStateCursor Open(RecordStore store, byte[] from) => store.Engine.BoundedCursor(from, store.Keys.End(RowKind.Expiry));
}
