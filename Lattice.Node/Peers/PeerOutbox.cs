using System.Collections.Concurrent;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;

namespace Lattice.Node.Peers;

/// <summary>
/// Send queue of a peer. Messages that are posted in one iteration of a replica loop or during a send share the next frame. A
/// busy node therefore sends few frames, and an idle node sends without delay. The connection is written to as fast as the
/// peer reads. Meanwhile messages wait in this queue. Above its limit they are dropped, and Raft resends them.
/// </summary>
/// <param name="route">Returns the current route to the peer; null if unknown.</param>
/// <param name="seal">Completes a frame with this node's header.</param>
/// <param name="sent">Called with the number of messages and the size of each frame.</param>
/// <param name="lost">Called when messages are lost, with the error; null if the queue was full or no route was known.</param>
internal sealed class PeerOutbox(
    Func<IPeerRoute?> route,
    Func<FrameWriter, ReadOnlyMemory<byte>> seal,
    Action<int, int> sent,
    Action<Exception?> lost
)
{
    private const int FrameBytes = 1 << 20;
    private const int InitialFrameBytes = 4096;
    private const int MessageOverhead = 128;

    // For heartbeats, votes and the system group, while the entries of data groups fill the rest.
    private const int ReservedBytes = 1 << 20;

    private const int DropsPerReport = 256;

    private readonly ConcurrentQueue<(uint Group, Message Message, int Size)> _waiting = new();

    // The last frame after it was sent, kept to reuse its memory.
    private FrameWriter? _spare;
    private long _waitingBytes;
    private long _dropped;
    private int _sending;
    private int _urgent;

    public long MaxWaitingBytes { get; init; } = 64L << 20;

    /// <summary>Messages dropped since the start because the queue was full.</summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    public void Post(uint group, Message message)
    {
        int size = SizeOf(message);
        long limit = group == 0 || size <= 2 * MessageOverhead ? MaxWaitingBytes : MaxWaitingBytes - ReservedBytes;
        if (Interlocked.Add(ref _waitingBytes, size) > limit)
        {
            Interlocked.Add(ref _waitingBytes, -size);
            if (Interlocked.Increment(ref _dropped) % DropsPerReport == 1)
            {
                lost(null);
            }

            return;
        }

        _waiting.Enqueue((group, message, size));
        if (!message.IsDeferrable)
        {
            Volatile.Write(ref _urgent, 1);
        }
    }

    /// <summary>
    /// Sends the queued messages if one of them is urgent. Sends on the calling thread as far as possible without blocking,
    /// because a handover to another thread costs more than the call.
    /// </summary>
    /// <param name="all">Whether to send even if no message is urgent.</param>
    public void Flush(bool all = false)
    {
        if ((all ? !_waiting.IsEmpty : Volatile.Read(ref _urgent) != 0) && Interlocked.Exchange(ref _sending, 1) == 0)
        {
            // Failures are reported through the callback.
            _ = DrainAsync();
        }
    }

    private async Task DrainAsync()
    {
        do
        {
            Interlocked.Exchange(ref _urgent, 0);
            while (!_waiting.IsEmpty)
            {
                try
                {
                    if (route() is { } way)
                    {
                        FrameWriter frame = NextFrame(out int messages);
                        sent(messages, frame.Length);
                        await way.SendAsync(seal(frame)).ConfigureAwait(false);
                        if (frame.Length <= 2 * FrameBytes)
                        {
                            frame.Clear();
                            _spare = frame;
                        }
                    }
                    else
                    {
                        // The peer's address is unknown. The queued messages would be obsolete when it becomes known.
                        NextFrame(out _);
                        lost(null);
                    }
                }
                catch (Exception e)
                {
                    // Raft detects the lost frame and resends its messages.
                    lost(e);
                }
            }

            // A full fence: either this loop sees a concurrently posted message, or its sender sees that no send is in progress.
            Interlocked.Exchange(ref _sending, 0);
        } while (Volatile.Read(ref _urgent) != 0 && Interlocked.Exchange(ref _sending, 1) == 0);
    }

    private FrameWriter NextFrame(out int messages)
    {
        messages = 0;
        FrameWriter frame = _spare ?? new FrameWriter(InitialFrameBytes);
        _spare = null;
        while (_waiting.TryDequeue(out (uint Group, Message Message, int Size) next))
        {
            Interlocked.Add(ref _waitingBytes, -next.Size);
            frame.Add(next.Group, next.Message);
            messages++;
            if (frame.Length >= FrameBytes)
            {
                break;
            }
        }

        return frame;
    }

    private static int SizeOf(Message message)
    {
        int size = MessageOverhead + message.Data.Length;
        for (int i = 0; i < message.Entries.Count; i++)
        {
            size += message.Entries[i].Size;
        }

        return size;
    }
}
