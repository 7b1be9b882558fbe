using BenchmarkDotNet.Attributes;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Tracing;
using Lattice.Core.Wire;

namespace Lattice.MicroBench;

/// <summary>Encodes and decodes an entry with 32 writes of 256 bytes, as between leader and follower.</summary>
[MemoryDiagnoser]
public class CodecBenchmarks
{
    private const int Commands = 32;

    private readonly LamportClock _clock = new(TimeProvider.System);
    private Message _append = new() { Kind = MessageKind.Append };
    private ReadOnlyMemory<byte> _frame;
    private ReadOnlyMemory<byte> _payload;

    [GlobalSetup]
    public void Setup()
    {
        Entry entry = new WriteLoad().Next(Commands);
        _payload = entry.Data;
        _append = new Message
        {
            Kind = MessageKind.Append,
            From = 1,
            FromIncarnation = 1,
            To = 2,
            Term = 1,
            Entries = [entry],
        };
        _frame = EncodeFrame();
    }

    [Benchmark]
    public ReadOnlyMemory<byte> EncodeFrame()
    {
        var writer = new FrameWriter(_payload.Length + 128);
        writer.Add(1, _append);
        return writer.Seal(1, _clock);
    }

    [Benchmark]
    public int DecodeFrame()
    {
        FrameCodec.Open(_frame, out ReadOnlyMemory<byte> messages);
        return MessageCodec.Read(messages).Count();
    }

    [Benchmark]
    public object DecodePayload() => EntryPayload.Decode(_payload);
}
