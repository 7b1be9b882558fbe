using System.Buffers;
using System.IO.Pipelines;

namespace Lattice.Protocol.Streams;

/// <summary>Content of a frame.</summary>
internal interface IFrame
{
    /// <summary>Size in bytes.</summary>
    int Length { get; }

    /// <summary>Writes the content into a buffer of <see cref="Length"/> bytes.</summary>
    void WriteTo(Span<byte> target);
}

/// <summary>
/// Thread-safe send queue of a connection. An idle queue sends a frame immediately on the calling thread. Frames that arrive
/// during a send are sent together afterwards.
/// </summary>
/// <param name="output">Writer of the connection.</param>
/// <param name="limit">Limits the time for which the peer may leave data unread; null for no limit.</param>
/// <param name="memory">Counts the unsent bytes; null for no limit beside that of the connection.</param>
internal sealed class FrameOutbox(PipeWriter output, UnreadLimit? limit = null, ConnectionMemory.Account? memory = null)
    : IThreadPoolWorkItem
{
    // Above this many unsent bytes, no new requests of the peer are accepted.
    private const int MuchWaiting = 4 << 20;

    // Responses to accepted requests are still queued up to this many bytes.
    private const int MaxWaiting = 32 << 20;

    // Frames share a buffer up to this size. A single growing buffer would take up to three times the memory of its frames.
    private const int BufferBytes = 1 << 20;

    private readonly Lock _gate = new();
    private readonly Queue<ArrayBufferWriter<byte>> _filled = new();
    private ArrayBufferWriter<byte> _filling = new();
    private ArrayBufferWriter<byte> _going = new();
    private TaskCompletionSource? _room;
    private long _waitingBytes;
    private bool _isSending;
    private bool _isSendQueued;
    private volatile bool _isOver;

    /// <summary>Whether the connection is closed, so that frames are dropped.</summary>
    public bool HasEnded => _isOver;

    /// <summary>Whether the queue is full. Query results are then discarded and read again once the peer catches up.</summary>
    public bool IsFull
    {
        get
        {
            lock (_gate)
            {
                return !_isOver && _waitingBytes >= Limit(MaxWaiting);
            }
        }
    }

    /// <summary>Sends a frame; drops it if the connection is closed.</summary>
    public void Send<TFrame>(in TFrame frame)
        where TFrame : struct, IFrame
    {
        Add(frame);
        Flush();
    }

    /// <summary>
    /// Sends a frame after the work that waits in the thread pool. With several groups, that work often adds frames, which then share a
    /// system call and a wake-up of the peer.
    /// </summary>
    public void SendAfterPendingWork<TFrame>(in TFrame frame)
        where TFrame : struct, IFrame
    {
        Add(frame);
        if (!Thread.CurrentThread.IsThreadPoolThread || ThreadPool.PendingWorkItemCount == 0)
        {
            Flush();
        }
        else if (!Interlocked.Exchange(ref _isSendQueued, true))
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        Interlocked.Exchange(ref _isSendQueued, false);
        Flush();
    }

    /// <summary>Waits until the queue has capacity for new requests.</summary>
    public Task WaitForCapacityAsync()
    {
        lock (_gate)
        {
            return _isOver || _waitingBytes < Limit(MuchWaiting)
                ? Task.CompletedTask
                : (_room ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Marks the connection as closed and drops all later frames.</summary>
    public void End()
    {
        lock (_gate)
        {
            _isOver = true;
            _room?.TrySetResult();
        }
    }

    private void Add<TFrame>(in TFrame frame)
        where TFrame : struct, IFrame
    {
        lock (_gate)
        {
            if (_isOver)
            {
                return;
            }

            if (_filling.WrittenCount > 0 && _filling.WrittenCount + frame.Length > BufferBytes)
            {
                _filled.Enqueue(_filling);
                _filling = new ArrayBufferWriter<byte>();
            }

            _waitingBytes += FrameStream.LengthBytes + frame.Length;
            memory?.Add(FrameStream.LengthBytes + frame.Length);
            FrameStream.WriteLength(_filling, frame.Length);
            frame.WriteTo(_filling.GetSpan(frame.Length)[..frame.Length]);
            _filling.Advance(frame.Length);
        }
    }

    private void Flush()
    {
        lock (_gate)
        {
            if (_isSending)
            {
                return;
            }

            _isSending = true;
        }

        _ = SendAllAsync();
    }

    private int Limit(int usual) => memory?.IsScarce == true ? UnreadLimit.PieceBytes : usual;

    private async Task SendAllAsync()
    {
        try
        {
            while (TryTake())
            {
                FlushResult sent = limit is null
                    ? await output.WriteAsync(_going.WrittenMemory).ConfigureAwait(false)
                    : await limit.SendAsync(output, _going.WrittenMemory).ConfigureAwait(false);
                memory?.Add(-_going.WrittenCount);
                if (sent.IsCompleted || sent.IsCanceled)
                {
                    End();
                    return;
                }
            }
        }
        catch (TimeoutException)
        {
            End();
            limit!.Exceeded();
        }
        catch (Exception)
        {
            // Any failure ends the connection. Its reader detects that, too, and fails the pending requests.
            End();
        }
    }

    /// <summary>
    /// Takes the oldest buffer for the next write. Returns false if no frames are queued; the next <c>Send</c> then starts
    /// sending again.
    /// </summary>
    private bool TryTake()
    {
        lock (_gate)
        {
            if (_waitingBytes == 0 || _isOver)
            {
                // An idle connection keeps no large buffer.
                _going = _going.Capacity > BufferBytes ? new ArrayBufferWriter<byte>() : _going;
                _isSending = false;
                return false;
            }

            if (_filled.TryDequeue(out ArrayBufferWriter<byte>? oldest))
            {
                _going = oldest;
            }
            else
            {
                (_filling, _going) = (_going.Capacity > BufferBytes ? new ArrayBufferWriter<byte>() : _going, _filling);
                _filling.ResetWrittenCount();
            }

            _waitingBytes -= _going.WrittenCount;
            if (_waitingBytes < Limit(MuchWaiting))
            {
                _room?.TrySetResult();
                _room = null;
            }

            return true;
        }
    }
}
