using System.Buffers.Binary;
using System.Diagnostics;
using System.IO.Hashing;
using System.Text;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;

namespace Lattice.Protocol.Streams;

/// <summary>
/// Protocol between a client and its gateway (<c>docs/internals/wire-format.md</c>): a <see cref="FrameStream"/> in each
/// direction of one connection. The client starts with a greeting. Responses arrive in order of completion.
/// </summary>
internal static class RequestStream
{
    /// <summary>
    /// Maximum size of a request that a node reads. It exceeds the limit of a log entry so that slightly larger requests get an
    /// error message.
    /// </summary>
    public const int LongestRequest = 8 << 20;

    /// <summary>Maximum size of a response that a client reads.</summary>
    public const int LongestReply = 256 << 20;

    /// <summary>Maximum size of a greeting, which contains a token.</summary>
    public const int LongestGreeting = 1024;

    /// <summary>Protocol version.</summary>
    public const byte Version = 1;

    private const int CheckBytes = 8;

    /// <summary>Magic number at the start of a connection.</summary>
    public static ReadOnlyMemory<byte> Mark { get; } = "LATTICEC"u8.ToArray();

    public static RequestKind KindOfQuery(ShardRequest query) =>
        query.Consistency == ReadConsistency.Local ? RequestKind.LocalQuery : RequestKind.LinearizableQuery;

    /// <summary>Writes the checksum of a frame into its first 8 bytes.</summary>
    public static void Seal(Span<byte> frame) => BinaryPrimitives.WriteUInt64LittleEndian(frame, XxHash3.HashToUInt64(frame[CheckBytes..]));

    /// <summary>Verifies the checksum and returns a reader for the content.</summary>
    /// <exception cref="InvalidDataException">The checksum does not match.</exception>
    public static FieldReader Open(ReadOnlyMemory<byte> frame) =>
        frame.Length > CheckBytes && BinaryPrimitives.ReadUInt64LittleEndian(frame.Span) == XxHash3.HashToUInt64(frame.Span[CheckBytes..])
            ? new FieldReader(frame[CheckBytes..])
            : throw new InvalidDataException("its checksum does not match its content");
}

/// <summary>What a client supports. Its greeting has this in the place of the group.</summary>
[Flags]
internal enum ClientFeatures : uint
{
    None = 0,

    /// <summary>It fetches the shard map again after <see cref="RefusalReason.WrongGroup"/>.</summary>
    FollowsSlots = 1,

    /// <summary>It accepts a further reply to its greeting when the node's history has changed.</summary>
    FollowsHistories = 2,

    /// <summary>Those of every client since version 0.6.0.</summary>
    Required = FollowsSlots | FollowsHistories,
}

/// <summary>Type of a request.</summary>
internal enum RequestKind : byte
{
    /// <summary>The first request, which authenticates the client.</summary>
    Greeting = 0,

    /// <summary>A write batch.</summary>
    Write = 1,

    /// <summary>A linearizable query batch.</summary>
    LinearizableQuery = 2,

    /// <summary>A query batch that the gateway's own replica executes.</summary>
    LocalQuery = 3,

    /// <summary>A <see cref="Calls.CallRequest"/>.</summary>
    Call = 4,

    /// <summary>
    /// Asks for the current <see cref="NodeGreeting"/>. The node waits while its shard map has the <see cref="ShardMapHash"/> of the
    /// payload.
    /// </summary>
    Topology = 5,
}

/// <summary>A request to a group or to the node.</summary>
/// <param name="Id">Request id, which the response repeats.</param>
/// <param name="Kind">Type of the request.</param>
/// <param name="Group">Group id; 0 for a request to the node; the <see cref="ClientFeatures"/> in a greeting.</param>
/// <param name="TimeoutMs">Timeout of the caller in milliseconds.</param>
/// <param name="Caller">Trace context of the caller; the default value if it has none.</param>
/// <param name="Payload">The encoded batch, call or hash; the token in a greeting.</param>
internal readonly record struct RequestFrame(
    ulong Id,
    RequestKind Kind,
    uint Group,
    int TimeoutMs,
    ActivityContext Caller,
    ReadOnlyMemory<byte> Payload
) : IFrame
{
    private const int HeadBytes = 8 + 1 + 8 + 1 + 4 + 4 + 1;
    private const int TraceIdBytes = 16;
    private const int SpanIdBytes = 8;
    private const int CallerBytes = TraceIdBytes + SpanIdBytes + 1;

    /// <inheritdoc/>
    public int Length => HeadBytes + (Caller == default ? 0 : CallerBytes) + Payload.Length;

    /// <summary>Creates the first request of a connection.</summary>
    public static RequestFrame Greeting(string? token) =>
        new(0, RequestKind.Greeting, (uint)ClientFeatures.Required, 0, default, Encoding.UTF8.GetBytes(token ?? ""));

    /// <inheritdoc/>
    public void WriteTo(Span<byte> target)
    {
        var writer = new FieldWriter(target);
        writer.U64(0);
        writer.U8(RequestStream.Version);
        writer.U64(Id);
        writer.U8((byte)Kind);
        writer.U32(Group);
        writer.U32((uint)TimeoutMs);
        writer.U8(Caller == default ? (byte)0 : (byte)1);
        if (Caller != default)
        {
            Span<byte> id = stackalloc byte[TraceIdBytes];
            Caller.TraceId.CopyTo(id);
            writer.Raw(id);
            Caller.SpanId.CopyTo(id[..SpanIdBytes]);
            writer.Raw(id[..SpanIdBytes]);
            writer.U8((byte)Caller.TraceFlags);
        }

        writer.Raw(Payload.Span);
        RequestStream.Seal(target);
    }

    /// <summary>Decodes a request.</summary>
    /// <exception cref="InvalidDataException">The frame is not a request of this version.</exception>
    public static RequestFrame Read(ReadOnlyMemory<byte> frame)
    {
        FieldReader reader = RequestStream.Open(frame);
        try
        {
            byte version = reader.U8();
            if (version != RequestStream.Version)
            {
                throw new InvalidDataException($"it has version {version}, and this node supports version {RequestStream.Version}");
            }

            ulong id = reader.U64();
            var kind = (RequestKind)reader.U8();
            if (kind > RequestKind.Topology)
            {
                throw new InvalidDataException($"it has the unknown type {(byte)kind}");
            }

            uint group = reader.U32();
            int timeoutMs = (int)Math.Min(reader.U32(), int.MaxValue);
            ActivityContext caller =
                reader.U8() == 0
                    ? default
                    : new ActivityContext(
                        ActivityTraceId.CreateFromBytes(reader.Raw(TraceIdBytes).Span),
                        ActivitySpanId.CreateFromBytes(reader.Raw(SpanIdBytes).Span),
                        (ActivityTraceFlags)reader.U8(),
                        isRemote: true
                    );
            return new RequestFrame(id, kind, group, timeoutMs, caller, reader.Rest);
        }
        catch (WireFormatException e)
        {
            throw new InvalidDataException("its header is truncated", e);
        }
    }
}

/// <summary>Response to a request.</summary>
/// <param name="Id">Request id.</param>
/// <param name="Reply">The response.</param>
/// <param name="Refusal">Reason if the caller was not authorized. The message of the response describes it.</param>
internal readonly record struct ReplyFrame(ulong Id, ShardReply Reply, AccessRefusal? Refusal = null) : IFrame
{
    private const int HeadBytes = 8 + 8 + 1 + 1 + 4 + 2;
    private const byte LetIn = byte.MaxValue;

    /// <inheritdoc/>
    public int Length => HeadBytes + Encoding.UTF8.GetByteCount(Reply.Message) + Reply.Payload.Length;

    /// <inheritdoc/>
    public void WriteTo(Span<byte> target)
    {
        var writer = new FieldWriter(target);
        writer.U64(0);
        writer.U64(Id);
        writer.U8((byte)Reply.Status);
        writer.U8(Refusal is { } why ? (byte)why : LetIn);
        writer.U32((uint)Reply.Leader);
        writer.Bytes16(Encoding.UTF8.GetBytes(Reply.Message));
        writer.Raw(Reply.Payload.Span);
        RequestStream.Seal(target);
    }

    /// <summary>Decodes a response.</summary>
    /// <exception cref="InvalidDataException">The frame is not a response.</exception>
    public static ReplyFrame Read(ReadOnlyMemory<byte> frame)
    {
        FieldReader reader = RequestStream.Open(frame);
        try
        {
            ulong id = reader.U64();
            var status = (ShardStatus)reader.U8();
            byte refusal = reader.U8();
            int leader = (int)reader.U32();
            string message = reader.Text16();
            var reply = new ShardReply
            {
                Status = status,
                Leader = leader,
                Message = message,
                Payload = reader.Rest,
            };
            return new ReplyFrame(id, reply, refusal == LetIn ? null : (AccessRefusal)refusal);
        }
        catch (WireFormatException e)
        {
            throw new InvalidDataException("its header is truncated", e);
        }
    }
}
