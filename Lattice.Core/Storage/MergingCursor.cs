namespace Lattice.Core.Storage;

/// <summary>Merges the rows of an engine with the newer rows of memtables.</summary>
internal sealed class MergingCursor : IStateCursor
{
    private readonly MemTableRange[] _layers;
    private readonly IStateCursor _below;
    private bool _hasBelow;
    private int _current;
    private bool _disposed;

    /// <summary>Starts before the first row.</summary>
    /// <param name="layers">The newest first. The cursor releases them.</param>
    /// <param name="below">The engine's rows in the same range.</param>
    public MergingCursor(MemTableRange[] layers, IStateCursor below)
    {
        (_layers, _below) = (layers, below);
        _hasBelow = below.Next();
        _current = None;
    }

    private const int None = -2;
    private const int Below = -1;

    public ReadOnlySpan<byte> Key => _current == Below ? _below.Key : _layers[_current].Key;

    public ReadOnlySpan<byte> Value => _current == Below ? _below.Value : _layers[_current].Value;

    public bool HasGivenUp => _current == Below && _below.HasGivenUp;

    public bool Next()
    {
        do
        {
            if (_current != None)
            {
                MovePast(Key);
            }

            _current = FindFirst();
        } while (_current >= 0 && !_layers[_current].Exists);

        return _current != None;
    }

    public void Dispose()
    {
        if (!_disposed)
        {
            _disposed = true;
            Array.ForEach(_layers, static layer => layer.Release());
            _below.Dispose();
        }
    }

    /// <summary>Finds the smallest key; if several memtables have it, the newest.</summary>
    private int FindFirst()
    {
        int first = _hasBelow ? Below : None;
        for (int i = _layers.Length - 1; i >= 0; i--)
        {
            if (
                !_layers[i].IsAtEnd
                && (first == None || _layers[i].Key.SequenceCompareTo(first == Below ? _below.Key : _layers[first].Key) <= 0)
            )
            {
                first = i;
            }
        }

        // A row of a memtable must not hide the place at which the engine's cursor has given up.
        return first >= 0 && _below.HasGivenUp && _layers[first].Key.SequenceEqual(_below.Key) ? Below : first;
    }

    /// <summary>
    /// Moves past a key wherever it occurs. The key may be in the buffer of the engine's cursor, which therefore moves last.
    /// </summary>
    private void MovePast(ReadOnlySpan<byte> key)
    {
        foreach (MemTableRange layer in _layers)
        {
            if (!layer.IsAtEnd && key.SequenceEqual(layer.Key))
            {
                layer.Move();
            }
        }

        if (_hasBelow && key.SequenceEqual(_below.Key))
        {
            _hasBelow = _below.Next();
        }
    }
}
