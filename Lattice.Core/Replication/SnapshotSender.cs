using Lattice.Core.Consensus;
using Lattice.Core.State;

namespace Lattice.Core.Replication;

/// <summary>
/// Sends one snapshot stream to one follower. A window of chunks is in flight; the follower's acknowledgements advance it. Chunks
/// without acknowledgement are sent again, and without progress the stream fails after a while. Chunks are created on demand and
/// outside the loop. The window limits the memory, not the size of the state.
/// </summary>
/// <remarks>
/// On a slow link, copies would delay the next chunks until these are sent again too. So the wait grows with each repetition and with the
/// time that chunks take, and only the oldest chunk is repeated at first.
/// </remarks>
internal sealed class SnapshotSender : IDisposable
{
    private const int FewestTicksBeforeResend = 10;

    // A receiver that works on one chunk for so many timeouts has a disk that hangs. The open snapshot keeps deleted rows here.
    private const int TimeoutsOfOneChunk = 60;

    private readonly ReplicaSettings _settings;
    private readonly GroupSnapshot _source;
    private readonly CopyWork _work;

    // Keeps the source from being disposed while another thread reads a block.
    private readonly Lock _reading = new();
    private readonly IEnumerator<ReadOnlyMemory<byte>> _blocks;
    private readonly Queue<ReadOnlyMemory<byte>> _inFlight = new();
    private readonly Action<Message> _send;
    private readonly int _to;
    private readonly ulong _stream;
    private readonly double _chunksPerTick;
    private double _allowance;
    private ulong _acknowledged;
    private bool _ended;
    private bool _isReading;
    private volatile bool _isDisposed;
    private int _ticksWithoutProgress;
    private int _ticksOfChunk;
    private int _ticksSinceResend;
    private int _ticksBeforeResend = FewestTicksBeforeResend;
    private bool _hasRepeated;

    public SnapshotSender(
        ReplicaSettings settings,
        CopyWork work,
        GroupSnapshot source,
        int to,
        ulong stream,
        Action<Message> send,
        bool isThrottled = false
    )
    {
        _chunksPerTick = isThrottled
            ? settings.MoveBytesPerSecond * settings.TickInterval.TotalSeconds / SnapshotBlock.MaxContent
            : double.PositiveInfinity;
        _allowance = _chunksPerTick + settings.SnapshotWindow;
        _settings = settings;
        _work = work;
        _source = source;
        _to = to;
        _stream = stream;
        _send = send;
        _blocks = source.Blocks().GetEnumerator();
        Fill();
    }

    /// <summary>Whether the follower has received everything.</summary>
    public bool Done => _ended && _inFlight.Count == 0;

    /// <summary>Whether the stream has to be aborted.</summary>
    public bool Failed { get; private set; }

    public void Acknowledge(Message reply)
    {
        if (reply.Context != _stream)
        {
            return;
        }

        if (reply.Reject)
        {
            Failed = true;
            return;
        }

        if (reply.Index == SnapshotReceiver.AlreadyCommitted)
        {
            _ended = true;
            _inFlight.Clear();
            return;
        }

        if (reply.HintIndex == SnapshotReceiver.StillWorking && _ticksOfChunk < TimeoutsOfOneChunk * _settings.SnapshotTimeoutTicks)
        {
            (_ticksWithoutProgress, _ticksSinceResend) = (0, 0);
        }

        while (_acknowledged < reply.Index && _inFlight.Count > 0)
        {
            _inFlight.Dequeue();
            _acknowledged++;
            _ticksOfChunk = 0;
            WaitFor(Math.Max(3 * _ticksWithoutProgress, _ticksBeforeResend * 7 / 8));

            // If this chunk was repeated, the receiver may have dropped those after it.
            _hasRepeated &= _ticksSinceResend < _ticksWithoutProgress;
            (_ticksWithoutProgress, _ticksSinceResend) = (0, 0);
        }

        Fill();
    }

    public void Tick()
    {
        _allowance = Math.Min(_allowance, 1) + _chunksPerTick;
        Fill();
        if (_inFlight.Count == 0)
        {
            // The receiver waits for this node.
            return;
        }

        _ticksWithoutProgress++;
        _ticksOfChunk++;
        if (_ticksWithoutProgress > _settings.SnapshotTimeoutTicks)
        {
            Failed = true;
        }
        else if (++_ticksSinceResend >= _ticksBeforeResend)
        {
            _ticksSinceResend = 0;
            WaitFor(2 * _ticksBeforeResend);
            ulong number = _acknowledged;
            foreach (ReadOnlyMemory<byte> block in _inFlight.Take(_hasRepeated ? _inFlight.Count : 1))
            {
                Send(number++, block);
            }

            _hasRepeated = true;
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        ReleaseUnlessReading();
    }

    /// <summary>A block among many deleted rows takes long, and the loop must not wait for it. Its reader calls this again.</summary>
    private void ReleaseUnlessReading()
    {
        Interlocked.MemoryBarrier();
        if (_isDisposed && _reading.TryEnter())
        {
            _blocks.Dispose();
            _source.Dispose();
            _reading.Exit();
        }
    }

    private void WaitFor(int ticks) =>
        _ticksBeforeResend = Math.Max(FewestTicksBeforeResend, Math.Min(ticks, _settings.SnapshotTimeoutTicks * 3 / 4));

    private void Fill()
    {
        if (!_ended && !_isReading && _inFlight.Count < _settings.SnapshotWindow && _allowance >= 1)
        {
            _allowance--;
            _isReading = true;
            _work.Run(ReadBlock, SendBlock);
        }
    }

    /// <summary>Runs outside the loop. The block is empty after the last one.</summary>
    private ReadOnlyMemory<byte> ReadBlock()
    {
        try
        {
            lock (_reading)
            {
                return !_isDisposed && _blocks.MoveNext() ? _blocks.Current : default;
            }
        }
        finally
        {
            ReleaseUnlessReading();
        }
    }

    private void SendBlock(ReadOnlyMemory<byte> block)
    {
        _isReading = false;
        _ended |= block.IsEmpty || _isDisposed;
        if (!_ended)
        {
            _inFlight.Enqueue(block);
            Send(_acknowledged + (ulong)_inFlight.Count - 1, block);
            Fill();
        }
    }

    private void Send(ulong number, ReadOnlyMemory<byte> block) =>
        _send(
            new Message
            {
                Kind = MessageKind.SnapshotChunk,
                To = _to,
                Context = _stream,
                Index = number,
                Snapshot = number == 0 ? _source.Metadata : null,
                Data = block,
            }
        );
}
