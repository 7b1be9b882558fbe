using Lattice.Core.State;
using Lattice.Core.Storage;

namespace Lattice.Core.Replay;

/// <summary>An empty engine for one replay, with the memtables that make a node's engine fast.</summary>
public sealed class ScratchState : IDisposable
{
    private const long MemTableBytes = 16 << 20;

    private readonly IStateEngine _inner;
    private readonly BufferedStateEngine _buffer;
    private bool _isFull;

    public ScratchState(IStateEngine inner) =>
        (_inner, _buffer) = (inner, new BufferedStateEngine(inner, MemTableBytes, () => _isFull = true));

    internal IStateEngine Engine => _buffer;

    internal RecordCache Cache { get; init; } = new(0);

    internal void Rewrite(CancellationToken cancellation) => _inner.Rewrite(cancellation);

    public void FlushIfFull()
    {
        if (_isFull)
        {
            _isFull = false;
            _buffer.FlushMemTables();
        }
    }

    public void Dispose()
    {
        _buffer.Dispose();
        _inner.Dispose();
    }
}
