using System.Buffers;
using System.Diagnostics;
using System.IO.Pipelines;
using CsCheck;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Lattice.Protocol.Streams;

namespace Lattice.Client.Tests;

public sealed class RequestStreamTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private static readonly RequestFrame Large = new(1, RequestKind.Write, 1, 0, default, new byte[3 << 20]);

    private static readonly ActivityContext Traced = new(
        ActivityTraceId.CreateRandom(),
        ActivitySpanId.CreateRandom(),
        ActivityTraceFlags.Recorded,
        isRemote: true
    );

    private static readonly Gen<ActivityContext> Caller = Gen.Bool.Select(traced => traced ? Traced : default);

    private static readonly Gen<RequestFrame> AnyRequest =
        from id in Gen.ULong
        from kind in Gen.Int[0, (int)RequestKind.Topology]
        from @group in Gen.UInt
        from timeout in Gen.Int[0, int.MaxValue]
        from caller in Caller
        from payload in Gen.Byte.Array[0, 40]
        select new RequestFrame(id, (RequestKind)kind, @group, timeout, caller, payload);

    private static readonly Gen<ReplyFrame> AnyReply =
        from id in Gen.ULong
        from status in Gen.Int[0, 7]
        from refusal in Gen.Int[-1, 4]
        from leader in Gen.Int[0, 1000]
        from message in Gen.String[0, 20]
        from payload in Gen.Byte.Array[0, 40]
        select new ReplyFrame(
            id,
            new ShardReply
            {
                Status = (ShardStatus)status,
                Leader = leader,
                Message = System.Text.Encoding.UTF8.GetString(System.Text.Encoding.UTF8.GetBytes(message)),
                Payload = payload,
            },
            refusal < 0 ? null : (AccessRefusal)refusal
        );

    [Fact]
    public void A_request_is_read_as_it_was_written() =>
        AnyRequest.Sample(request =>
        {
            RequestFrame read = RequestFrame.Read(Bytes(request));

            Assert.Equal(request with { Payload = default }, read with { Payload = default });
            Assert.Equal(request.Payload.ToArray(), read.Payload.ToArray());
        });

    [Fact]
    public void A_reply_is_read_as_it_was_written() =>
        AnyReply.Sample(reply =>
        {
            ReplyFrame read = ReplyFrame.Read(Bytes(reply));

            Assert.Equal(
                (reply.Id, reply.Refusal, reply.Reply.Status, reply.Reply.Leader, reply.Reply.Message),
                (read.Id, read.Refusal, read.Reply.Status, read.Reply.Leader, read.Reply.Message)
            );
            Assert.Equal(reply.Reply.Payload.ToArray(), read.Reply.Payload.ToArray());
        });

    [Fact]
    public void A_greeting_is_read_as_it_was_written_and_an_earlier_version_has_none()
    {
        var topology = new ClusterTopology
        {
            Name = "größe",
            ClusterId = 7,
            Slots = [new SlotRun(0, 1), new SlotRun(8192, 2)],
            Gateways = [new MemberGateway(3, "node3.example:30001")],
        };

        byte[] bytes = new NodeGreeting(3, topology, NodeFeatures.Basic).Encode();
        NodeGreeting read = NodeGreeting.Decode(bytes);

        Assert.Equal((3, "größe", 7UL), (read.Node, read.Topology.Name, read.Topology.ClusterId));
        Assert.Equal(topology.Slots, read.Topology.Slots);
        Assert.Equal(topology.Gateways, read.Topology.Gateways);
        Assert.Equal(NodeFeatures.Basic, read.Features);

        Assert.Throws<WireFormatException>(() => NodeGreeting.Decode(bytes.AsMemory(0, bytes.Length - 4)));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(new ulong[0])]
    [InlineData(new ulong[] { 3 })]
    public void A_greeting_names_the_histories_whose_writes_are_kept_unless_it_is_of_version_0_6_0(ulong[]? kept)
    {
        var topology = new ClusterTopology { Name = "shop", Slots = [new SlotRun(0, 1)] };
        var greeting = new NodeGreeting(1, topology, NodeFeatures.Basic) { History = new HistoryIds(5, Ended: [2, 3], kept) };

        HistoryIds read = NodeGreeting.Decode(greeting.Encode()).History;

        Assert.Equal([2UL, 3], read.Ended);
        Assert.Equal(kept, read.Kept);
    }

    [Fact]
    public void Any_flipped_bit_of_a_frame_is_detected()
    {
        byte[] request = Bytes(new RequestFrame(7, RequestKind.Write, 3, 800, Traced, new byte[] { 1, 2, 3 }));
        byte[] reply = Bytes(
            new ReplyFrame(
                7,
                new ShardReply
                {
                    Status = ShardStatus.Ok,
                    Message = "m",
                    Payload = new byte[] { 1, 2, 3 },
                }
            )
        );
        foreach (byte[] frame in (byte[][])[request, reply])
        {
            for (int bit = 0; bit < 8 * frame.Length; bit++)
            {
                frame[bit / 8] ^= (byte)(1 << (bit % 8));
                Assert.Throws<InvalidDataException>(() => _ = frame == request ? RequestFrame.Read(frame).Id : ReplyFrame.Read(frame).Id);
                frame[bit / 8] ^= (byte)(1 << (bit % 8));
            }
        }
    }

    [Fact]
    public void A_truncated_frame_is_refused_even_with_a_valid_checksum()
    {
        byte[] request = Bytes(new RequestFrame(7, RequestKind.Write, 3, 800, Traced, default));
        byte[] reply = Bytes(new ReplyFrame(7, new ShardReply { Status = ShardStatus.Ok, Message = "message" }));
        for (int length = 0; length < Math.Min(request.Length, reply.Length); length++)
        {
            Assert.Throws<InvalidDataException>(() => RequestFrame.Read(Cut(request, length)));
            Assert.Throws<InvalidDataException>(() => ReplyFrame.Read(Cut(reply, length)));
        }
    }

    [Fact]
    public void Another_version_and_an_unknown_kind_are_reported()
    {
        byte[] frame = Bytes(new RequestFrame(7, RequestKind.Write, 3, 800, default, default));
        frame[8] = 9;
        RequestStream.Seal(frame);
        Assert.Contains("version 9", Assert.Throws<InvalidDataException>(() => RequestFrame.Read(frame)).Message, StringComparison.Ordinal);

        frame = Bytes(new RequestFrame(7, (RequestKind)77, 3, 800, default, default));
        Assert.Contains("type 77", Assert.Throws<InvalidDataException>(() => RequestFrame.Read(frame)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Frames_of_many_threads_arrive_complete_and_in_order_per_thread()
    {
        const int Threads = 4;
        const int Each = 2000;
        var pipe = new Pipe();
        var outbox = new FrameOutbox(pipe.Writer);
        Task sending = Task.WhenAll(
            Enumerable
                .Range(0, Threads)
                .Select(thread =>
                    Task.Run(async () =>
                    {
                        for (int i = 0; i < Each; i++)
                        {
                            outbox.Send(new RequestFrame((ulong)i, RequestKind.Write, (uint)thread, 0, default, new byte[i % 300]));
                            await outbox.WaitForCapacityAsync();
                        }
                    })
                )
        );
        int[] next = new int[Threads];
        while (next.Sum() < Threads * Each)
        {
            ReadResult read = await pipe.Reader.ReadAsync();
            ReadOnlySequence<byte> buffer = read.Buffer;
            while (FrameStream.TryTake(ref buffer, RequestStream.LongestRequest, out byte[] frame))
            {
                RequestFrame request = RequestFrame.Read(frame);
                Assert.Equal((ulong)next[request.Group], request.Id);
                Assert.Equal(next[request.Group]++ % 300, request.Payload.Length);
            }

            pipe.Reader.AdvanceTo(buffer.Start, buffer.End);
        }

        await sending;
    }

    [Fact]
    public async Task A_sender_waits_while_the_peer_does_not_read()
    {
        var pipe = new Pipe();
        var outbox = new FrameOutbox(pipe.Writer);
        var large = new RequestFrame(1, RequestKind.Write, 1, 0, default, new byte[3 << 20]);
        outbox.Send(large);
        Assert.True(outbox.WaitForCapacityAsync().IsCompleted);
        outbox.Send(large);
        outbox.Send(large);
        Task room = outbox.WaitForCapacityAsync();
        Assert.False(room.IsCompleted);

        ReadResult read = await pipe.Reader.ReadAsync();
        pipe.Reader.AdvanceTo(read.Buffer.End);

        await room;
    }

    [Fact]
    public async Task Large_and_small_frames_wait_in_order_and_take_about_their_size_in_memory()
    {
        var pipe = new Pipe();
        var outbox = new FrameOutbox(pipe.Writer);
        RequestFrame[] frames =
        [
            .. Enumerable.Range(0, 18).Select(i => new RequestFrame((ulong)i, RequestKind.Write, 1, 0, default, new byte[i % 3 * 700_000])),
        ];

        long before = GC.GetAllocatedBytesForCurrentThread();
        Array.ForEach(frames, frame => outbox.Send(frame));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 3L * frames.Sum(frame => frame.Length) / 2);

        foreach (RequestFrame sent in frames)
        {
            byte[]? frame = await FrameStream.TakeOneAsync(pipe.Reader, RequestStream.LongestRequest);
            Assert.Equal(sent.Id, RequestFrame.Read(frame!).Id);
        }
    }

    [Fact]
    public async Task Senders_do_not_wait_for_a_closed_connection()
    {
        var pipe = new Pipe();
        var outbox = new FrameOutbox(pipe.Writer);
        var large = new RequestFrame(1, RequestKind.Write, 1, 0, default, new byte[5 << 20]);
        outbox.Send(large);
        outbox.Send(large);
        Task room = outbox.WaitForCapacityAsync();

        await pipe.Reader.CompleteAsync();

        await room;
        outbox.Send(large);
        Assert.True(outbox.WaitForCapacityAsync().IsCompleted);
    }

    [Fact]
    public async Task A_peer_that_reads_nothing_times_out()
    {
        var exceeded = new TaskCompletionSource();
        var outbox = new FrameOutbox(new Pipe().Writer, new UnreadLimit(TimeSpan.FromMilliseconds(200), exceeded.SetResult));
        outbox.Send(Large);

        await exceeded.Task.WaitAsync(Timeout);
        outbox.Send(Large);
        outbox.Send(Large);
        Assert.True(outbox.WaitForCapacityAsync().IsCompleted);
    }

    [Fact]
    public async Task A_slow_but_steady_reader_gets_everything()
    {
        var pipe = new Pipe();
        var exceeded = new TaskCompletionSource();
        var outbox = new FrameOutbox(pipe.Writer, new UnreadLimit(Timeout, exceeded.SetResult));
        outbox.Send(Large);
        for (long taken = 0; taken < Large.Length; )
        {
            ReadResult read = await pipe.Reader.ReadAsync().AsTask().WaitAsync(Timeout);
            Assert.InRange(read.Buffer.Length, 1, UnreadLimit.PieceBytes);
            taken += read.Buffer.Length;
            pipe.Reader.AdvanceTo(read.Buffer.End);
        }

        Assert.False(exceeded.Task.IsCompleted);
    }

    private static byte[] Cut(byte[] frame, int length)
    {
        byte[] cut = frame[..length];
        if (length > sizeof(ulong))
        {
            RequestStream.Seal(cut);
        }

        return cut;
    }

    private static byte[] Bytes<TFrame>(TFrame frame)
        where TFrame : struct, IFrame
    {
        byte[] bytes = new byte[frame.Length];
        frame.WriteTo(bytes);
        return bytes;
    }
}
