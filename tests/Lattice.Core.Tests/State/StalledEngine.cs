using Lattice.Core.Storage;

namespace Lattice.Core.Tests.State;

/// <summary>An engine whose writes stall, as in RocksDB when compaction is behind. Reads still work.</summary>
internal sealed class StalledEngine(IStateEngine inner) : IStateEngine
{
    private readonly ManualResetEventSlim _takesWrites = new(initialState: true);
    private readonly TaskCompletionSource _waits = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when a write has to wait.</summary>
    public Task WriteWaits => _waits.Task;

    /// <summary>Called with the key before each read of a row, so that it can take the time of a disk.</summary>
    public Action<byte[]>? Reading { get; set; }

    public void Stall() => _takesWrites.Reset();

    public void Resume() => _takesWrites.Set();

    public StateBatch CreateBatch() => inner.CreateBatch();

    public void Write(StateBatch batch)
    {
        if (!_takesWrites.IsSet)
        {
            _waits.TrySetResult();
            _takesWrites.Wait();
        }

        inner.Write(batch);
    }

    public IStateSnapshot Snapshot() => inner.Snapshot();

    public void Flush() => inner.Flush();

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        Reading?.Invoke(key.ToArray());
        return inner.Get(key);
    }

    public IStateCursor Cursor(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) => inner.Cursor(from, to);

    public void Dispose()
    {
        _takesWrites.Dispose();
        inner.Dispose();
    }
}
