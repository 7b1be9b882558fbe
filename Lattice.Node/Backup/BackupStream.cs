using System.Threading.Channels;
using Lattice.Core.Maintenance;
using Lattice.Core.Threading;

namespace Lattice.Node.Backup;

/// <summary>A running backup. A background thread with low CPU priority produces the parts, a few ahead of the client.</summary>
internal sealed class BackupStream : IAsyncDisposable
{
    /// <summary>Time without a request after which the backup ends.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    // Below the size of .NET's large object heap.
    private const int PieceSize = 64 << 10;
    private const int PiecesOfPart = 16;
    private const int PartsAhead = 4;

    private readonly NodeSnapshot _snapshot;
    private readonly Action<Exception> _fatal;
    private readonly Channel<BackupPart> _parts = Channel.CreateBounded<BackupPart>(PartsAhead);
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ITimer _idle;
    private BackupPart? _last;
    private long _nextNumber;

    public BackupStream(Guid id, NodeSnapshot snapshot, TimeProvider time, Action<Exception> fatal)
    {
        (Id, _snapshot, _fatal) = (id, snapshot, fatal);
        _idle = time.CreateTimer(_ => Abandon(), null, Timeout, System.Threading.Timeout.InfiniteTimeSpan);
        new Thread(Produce) { Name = "lattice-backup", IsBackground = true }.Start();
    }

    public Guid Id { get; }

    /// <summary>Bytes sent to the client.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether the client has disconnected.</summary>
    public bool IsAbandoned => _stop.IsCancellationRequested;

    /// <summary>Reads a part: the next one, or the previous one again if its response was lost.</summary>
    public async ValueTask<BackupPart> ReadAsync(long number)
    {
        _idle.Change(Timeout, System.Threading.Timeout.InfiniteTimeSpan);
        await _turn.WaitAsync();
        try
        {
            if (_last is not null && number == _nextNumber - 1)
            {
                return _last;
            }

            if (number != _nextNumber || _last is { IsLast: true })
            {
                return new BackupPart(
                    [],
                    IsLast: true,
                    $"Part {number} of a backup was requested, but part {_nextNumber} is the next one. Start a new backup."
                );
            }

            _last = await _parts.Reader.ReadAsync(_stop.Token);
            _nextNumber++;
            Bytes += _last.Pieces.Sum(piece => (long)piece.Length);
            return _last;
        }
        catch (OperationCanceledException)
        {
            return new BackupPart([], IsLast: true, "The backup was cancelled. Start a new backup.");
        }
        catch (ChannelClosedException e)
        {
            return new BackupPart([], IsLast: true, (e.InnerException ?? e).Message);
        }
        finally
        {
            _turn.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _ended.Task;
        await _idle.DisposeAsync();
    }

    private void Abandon() => _stop.Cancel();

    private void Produce()
    {
        try
        {
            // Queued outside of the low-priority section: the write may start a thread, which would inherit the priority.
            using IEnumerator<BackupPart> made = Parts().GetEnumerator();
            while (BackgroundThread.Run(made.MoveNext))
            {
                Offer(made.Current);
            }

            _parts.Writer.Complete();
        }
        catch (OperationCanceledException)
        {
            // The client has disconnected.
        }
        catch (Exception e)
        {
            // Data that is unreadable or corrupt for a backup must not be served to clients either.
            _parts.Writer.Complete(e);
            _fatal(e);
        }
        finally
        {
            _snapshot.Dispose();
            _ended.SetResult();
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

        part.Add(piece[..filled]);
        yield return new BackupPart(part, IsLast: true, Failure: null);
    }

    private void Offer(BackupPart part) => _parts.Writer.WriteAsync(part, _stop.Token).AsTask().GetAwaiter().GetResult();
}
