using Lattice.Core.Maintenance;
using Lattice.Node.Hosting;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Backup;

/// <summary>A running backup. The next part is produced in the background while the client gets the present one.</summary>
internal sealed class BackupStream : IAsyncDisposable
{
    /// <summary>Time without a request after which the backup ends.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    // Below the size of .NET's large object heap.
    private const int PieceSize = 64 << 10;
    private const int PiecesOfPart = 16;

    // On a busy machine, a thread of low priority may take longer for a part than a client waits for an answer.
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    private readonly NodeSnapshot _snapshot;
    private readonly TimeProvider _time;
    private readonly BackgroundWork _background;
    private readonly Action<Exception> _fatal;
    private readonly IEnumerator<BackupPart> _parts;
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly ITimer _idle;
    private Task<BackupPart> _next;
    private BackupPart? _last;
    private long _nextNumber;

    public BackupStream(Guid id, NodeSnapshot snapshot, BackgroundWork background, TimeProvider time, Action<Exception> fatal)
    {
        (Id, _snapshot, _background, _time, _fatal) = (id, snapshot, background, time, fatal);
        _parts = Parts().GetEnumerator();
        _next = ProduceAsync();
        _idle = time.CreateTimer(state => _ = AbandonAsync(), null, Timeout, System.Threading.Timeout.InfiniteTimeSpan);
    }

    public Guid Id { get; }

    /// <summary>Bytes sent to the client.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether the client has disconnected.</summary>
    public bool IsAbandoned { get; private set; }

    /// <summary>Starts the <see cref="Timeout"/> again.</summary>
    public void KeepOpen() => _idle.Change(Timeout, System.Threading.Timeout.InfiniteTimeSpan);

    /// <summary>Reads the next part, or the previous one again if its response was lost. It is empty if no bytes are ready.</summary>
    public async ValueTask<BackupPart> ReadAsync(long number)
    {
        KeepOpen();
        await _turn.WaitAsync();
        try
        {
            if (_last is not null && number == _nextNumber - 1)
            {
                return _last;
            }

            if (IsAbandoned)
            {
                return Failed("The backup was cancelled. Start a new backup.");
            }

            if (number != _nextNumber || _last is { IsLast: true })
            {
                return Failed($"Part {number} of a backup was requested, but part {_nextNumber} is the next one. Start a new backup.");
            }

            bool isReady = await _next.WaitAtMostAsync(LongestWait, _time);
            _last = isReady ? await _next : new BackupPart([], IsLast: false, Failure: null);
            _next = isReady && !_last.IsLast ? ProduceAsync() : _next;
            _nextNumber++;
            Bytes += _last.Pieces.Sum(piece => (long)piece.Length);
            return _last;
        }
        finally
        {
            _turn.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _idle.DisposeAsync();
        await AbandonAsync();
    }

    private static BackupPart Failed(string why) => new([], IsLast: true, why);

    private async Task AbandonAsync()
    {
        IsAbandoned = true;
        await _turn.WaitAsync();
        await _next;
        _parts.Dispose();
        _snapshot.Dispose();
        _turn.Release();
    }

    private async Task<BackupPart> ProduceAsync()
    {
        try
        {
            await _background.RunAsync(_parts.MoveNext);
            return _parts.Current;
        }
        catch (Exception e)
        {
            // Data that is unreadable or corrupt for a backup must not be served to clients either.
            _fatal(e);
            return Failed(e.Message);
        }
    }

    private IEnumerable<BackupPart> Parts()
    {
        List<byte[]> part = [];
        byte[] piece = new byte[PieceSize];
        int filled = 0;
        foreach (ReadOnlyMemory<byte> made in _snapshot.Parts())
        {
            for (ReadOnlyMemory<byte> rest = made; !rest.IsEmpty; )
            {
                int taken = Math.Min(rest.Length, PieceSize - filled);
                rest[..taken].Span.CopyTo(piece.AsSpan(filled));
                rest = rest[taken..];
                filled += taken;
                if (filled == PieceSize)
                {
                    part.Add(piece);
                    (piece, filled) = (new byte[PieceSize], 0);
                    if (part.Count == PiecesOfPart)
                    {
                        yield return new BackupPart(part, IsLast: false, Failure: null);
                        part = [];
                    }
                }
            }
        }

        _snapshot.Dispose();
        part.Add(piece[..filled]);
        yield return new BackupPart(part, IsLast: true, Failure: null);
    }
}
