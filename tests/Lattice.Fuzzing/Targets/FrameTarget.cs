using System.Diagnostics;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Streams;

namespace Lattice.Fuzzing.Targets;

/// <summary>The frame of a client's request. An input is the frame without its checksum, which no mutation would get right.</summary>
internal sealed class FrameTarget : IFuzzTarget
{
    private const int ChecksumBytes = 8;

    public IEnumerable<byte[]> Examples()
    {
        var caller = ActivityContext.Parse("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", traceState: null);
        RequestFrame[] frames =
        [
            RequestFrame.Greeting("a token"),
            new(7, RequestKind.Write, Group: 1, TimeoutMs: 1000, caller, "a batch"u8.ToArray()),
            new(8, RequestKind.Call, Group: 0, TimeoutMs: 1000, default, new CallRequest("status", "{}"u8.ToArray()).Encode()),
        ];
        return frames.Select(frame => Encode(frame)[ChecksumBytes..]);
    }

    public bool Check(byte[] input)
    {
        byte[] bytes = [.. new byte[ChecksumBytes], .. input];
        RequestStream.Seal(bytes);
        return Parsing.Accepts<InvalidDataException>(() =>
        {
            RequestFrame frame = RequestFrame.Read(bytes);
            Assert.InRange(frame.TimeoutMs, 0, int.MaxValue);
            Assert.Equal(Encode(frame), Encode(RequestFrame.Read(Encode(frame))));
            if (frame.Kind == RequestKind.Call)
            {
                CallRequest.Decode(frame.Payload);
            }
        });
    }

    private static byte[] Encode(RequestFrame frame)
    {
        byte[] bytes = new byte[frame.Length];
        frame.WriteTo(bytes);
        return bytes;
    }
}
