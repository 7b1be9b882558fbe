using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Tracing;
using Lattice.Node.Peers;

namespace Lattice.Cluster.Tests.Grains;

/// <summary>Batches messages to a peer into frames, and drops them if the peer does not accept them.</summary>
public sealed class PeerOutboxTests
{
    private const int Peer = 2;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly ScriptedRoute _route = new();
    private readonly LamportClock _clock = new(TimeProvider.System);
    private IPeerRoute? _way;
    private int _lost;

    public PeerOutboxTests() => _way = _route;

    [Fact]
    public async Task Messages_arrive_unchanged_and_in_order()
    {
        PeerOutbox outbox = Outbox();
        for (ulong i = 1; i <= 5000; i++)
        {
            Send(outbox, (uint)(i % 5), Message(i, bytes: 10));
        }

        await Eventually.HoldsAsync(() => _route.Received.Count == 5000, Timeout, "all messages arrived");
        Assert.Equal(Enumerable.Range(1, 5000).Select(i => ((uint)(i % 5), (ulong)i)), _route.Received);
        Assert.Equal(0, _lost);
    }

    [Fact]
    public async Task Messages_queued_for_a_slow_peer_are_sent_in_batches()
    {
        PeerOutbox outbox = Outbox();
        _route.Block();
        Send(outbox, 0, Message(1, bytes: 10));
        await Eventually.HoldsAsync(() => _route.Calls == 1, Timeout, "the first call is under way");
        for (ulong i = 2; i <= 1000; i++)
        {
            Send(outbox, 0, Message(i, bytes: 10));
        }

        _route.Unblock();

        await Eventually.HoldsAsync(() => _route.Received.Count == 1000, Timeout, "all messages arrived");
        Assert.Equal(2, _route.Calls);
    }

    [Fact]
    public async Task A_peer_that_reads_nothing_gets_one_frame_and_the_bounded_queue_drops_the_rest()
    {
        PeerOutbox outbox = Outbox();
        _route.Block();
        for (ulong i = 1; i <= 2000; i++)
        {
            Send(outbox, 0, Message(i, bytes: 100_000));
        }

        Assert.Equal(1, _route.Calls);
        Assert.InRange(outbox.Dropped, 1200, 1500);
        Assert.True(_lost > 0, "Raft has to be told.");

        _route.Unblock();
        long arrive = 2000 - outbox.Dropped;
        await Eventually.HoldsAsync(() => _route.Received.Count == arrive, Timeout, "what waited arrives once the peer reads");
    }

    [Fact]
    public void A_frame_in_transmission_is_not_overwritten_by_the_next_ones()
    {
        PeerOutbox outbox = Outbox();
        Send(outbox, 0, Message(1, bytes: 100_000));
        _route.Block();
        for (ulong i = 2; i <= 30; i++)
        {
            Send(outbox, 0, Message(i, bytes: 100_000));
        }

        FrameCodec.Open(_route.OnItsWay, out ReadOnlyMemory<byte> messages);
        Assert.Equal(2UL, Assert.Single(MessageCodec.Read(messages)).Message.Term);
    }

    [Fact]
    public async Task A_restarted_peer_gets_messages_once_the_connection_to_its_earlier_process_is_closed()
    {
        PeerOutbox outbox = Outbox();
        _route.Block();
        for (ulong i = 1; i <= 200; i++)
        {
            Send(outbox, 0, Message(i, bytes: 100_000));
        }

        Assert.Equal(1, _route.Calls);
        var next = new ScriptedRoute();
        Volatile.Write(ref _way, next);
        _route.Close();
        Send(outbox, 0, Message(1000, bytes: 10));

        await Eventually.HoldsAsync(() => next.Received.Contains((0u, 1000ul)), Timeout, "the new life gets messages");
    }

    [Fact]
    public async Task A_failed_call_loses_only_its_own_messages()
    {
        PeerOutbox outbox = Outbox();
        _route.FailNext();
        Send(outbox, 0, Message(1, bytes: 10));
        await Eventually.HoldsAsync(() => Volatile.Read(ref _lost) == 1, Timeout, "the loss is told");
        Send(outbox, 0, Message(2, bytes: 10));

        await Eventually.HoldsAsync(() => _route.Received.Count == 1, Timeout, "the next message arrives");
        Assert.Equal([(0u, 2ul)], _route.Received);
    }

    [Fact]
    public async Task Messages_to_an_unknown_peer_are_dropped_at_once()
    {
        PeerOutbox outbox = Outbox();
        _way = null;
        Send(outbox, 0, Message(1, bytes: 10));
        await Eventually.HoldsAsync(() => Volatile.Read(ref _lost) == 1, Timeout, "the loss is told");
        Volatile.Write(ref _way, _route);
        Send(outbox, 0, Message(2, bytes: 10));

        await Eventually.HoldsAsync(() => _route.Received.Count == 1, Timeout, "the next message arrives");
        Assert.Equal([(0u, 2ul)], _route.Received);
    }

    [Fact]
    public async Task A_deferrable_message_is_sent_with_the_next_urgent_one()
    {
        PeerOutbox outbox = Outbox();
        Send(outbox, 1, Message(1, bytes: 10) with { IsDeferrable = true });
        Assert.Equal(0, _route.Calls);
        Send(outbox, 2, Message(2, bytes: 10));

        await Eventually.HoldsAsync(() => _route.Received.Count == 2, Timeout, "both messages arrive");
        Assert.Equal([(1u, 1ul), (2u, 2ul)], _route.Received);
        Assert.Equal(1, _route.Calls);
    }

    [Fact]
    public async Task A_deferrable_message_is_sent_with_the_next_tick_at_the_latest()
    {
        PeerOutbox outbox = Outbox();
        Send(outbox, 1, Message(1, bytes: 10) with { IsDeferrable = true });
        outbox.Flush(all: true);

        await Eventually.HoldsAsync(() => _route.Received.Count == 1, Timeout, "the message arrives");
    }

    private static void Send(PeerOutbox outbox, uint group, Message message)
    {
        outbox.Post(group, message);
        outbox.Flush();
    }

    private static Message Message(ulong term, int bytes) =>
        new()
        {
            Kind = MessageKind.SnapshotChunk,
            From = 1,
            To = Peer,
            Term = term,
            Data = new byte[bytes],
        };

    private PeerOutbox Outbox() =>
        new(() => Volatile.Read(ref _way), frame => frame.Seal(1, _clock), (_, _) => { }, _ => Interlocked.Increment(ref _lost));

    private sealed class ScriptedRoute : IPeerRoute
    {
        private readonly Lock _gate = new();
        private readonly List<(uint Group, ulong Term)> _received = [];
        private TaskCompletionSource? _blocked;
        private bool _failNext;

        public int Calls { get; private set; }

        public List<(uint Group, ulong Term)> Received
        {
            get
            {
                lock (_gate)
                {
                    return [.. _received];
                }
            }
        }

        public ReadOnlyMemory<byte> OnItsWay { get; private set; }

        public void Block() => _blocked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Unblock() => _blocked!.SetResult();

        public void FailNext() => _failNext = true;

        public void Close() => _blocked!.SetException(new IOException("The connection has ended."));

        public async ValueTask SendAsync(ReadOnlyMemory<byte> frame)
        {
            Take(frame);
            if (_blocked is not null)
            {
                OnItsWay = frame;
                await _blocked.Task;
            }
        }

        private void Take(ReadOnlyMemory<byte> frame)
        {
            lock (_gate)
            {
                Calls++;
                if (_failNext)
                {
                    _failNext = false;
                    throw new InvalidOperationException("The call fails.");
                }

                FrameCodec.Open(frame, out ReadOnlyMemory<byte> messages);
                foreach ((uint group, Message message) in MessageCodec.Read(messages))
                {
                    _received.Add((group, message.Term));
                }
            }
        }
    }
}
