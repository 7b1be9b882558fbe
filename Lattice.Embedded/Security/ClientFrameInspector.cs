using System.Buffers;
using System.Net;
using System.Text;
using Lattice.Grains.Abstractions.Access;
using Orleans.Serialization;
using Orleans.Serialization.Buffers;

namespace Lattice.Embedded.Security;

/// <summary>
/// Validates every message of a client before Orleans reads it. The sender must be the client that first used the connection, and
/// clients must be allowed to send such a message. Orleans trusts the sender field, so a client could impersonate a silo or a
/// grain, whose calls need no authorization. Orleans also accepts responses from any sender, and crashes on some messages that no
/// client sends. Each connection has its own instance.
/// </summary>
/// <param name="greeted">Called with the client's id after its first message.</param>
/// <param name="asksNoClient">Types of grains that never wait for a client's response.</param>
/// <param name="isOfCluster">Whether a node of the cluster has the address. Orleans would connect to any address in a
/// message.</param>
/// <param name="isValid">Whether a token is valid; null: clients need no token.</param>
/// <param name="movedGrains">Decodes the given number of moved grains from a message.</param>
/// <param name="longest">Maximum size of a message body in bytes.</param>
/// <remarks>
/// A connection starts with a preamble: its length in four bytes, then its content. A message has the lengths of header and body
/// (four bytes each, little-endian), then both. The header has flags (4 bytes), id (8 bytes), sender and target, the silos of
/// both, and the fields that the flags announce. Sender and target are two texts each: length, four-byte hash, bytes. A silo is
/// its length and content. A body is one value (<see cref="NestedValues"/>).
/// </remarks>
internal sealed class ClientFrameInspector(
    Action<GrainId> greeted,
    IReadOnlyList<GrainType> asksNoClient,
    Func<IPEndPoint, bool> isOfCluster,
    Func<string, bool>? isValid,
    Func<ReadOnlySequence<byte>, int, IEnumerable<GrainId>> movedGrains,
    int longest = int.MaxValue
)
{
    private const int MaxGreeting = 1024;
    private const int MaxHeader = OrleansFrame.MaxHeader;

    // Limit before the client has sent a valid token. A client first requests the cluster's manifest, in a few bytes.
    private const int MaxUnauthenticatedBody = 16 << 10;
    private const int MaxToken = 1024;
    private const int LengthBytes = OrleansFrame.LengthBytes;
    private const string ForgedSender = "it sent a message in the name of the cluster itself";
    private const string TooDeep = "it sent values that are nested too deeply";
    private const string NoMessage = "it sent an invalid message";

    // Bits of the flags that contain the message's kind.
    private const int DirectionShift = 16;
    private const uint DirectionMask = 0xF;

    // Flags of the header fields after the silos.
    private const uint HasContext = 1 << 4;
    private const uint HasInterfaceVersion = 1 << 5;
    private const uint HasInterface = 1 << 6;
    private const uint HasMovedGrains = 1 << 7;
    private const uint HasTimeToLive = 1 << 8;

    private const uint Request = 1;
    private const uint Response = 2;
    private const uint OneWay = 3;

    private static readonly byte[] Token = Encoding.UTF8.GetBytes(CallerContext.Token);

    // The limit of Orleans.
    private const int MaxMovedGrains = 16;

    // Separates a client's key from the id of an observer in the client.
    private const byte ObserverMark = (byte)'+';

    // Maximum length of both texts in a client's id. Ids from Orleans have about 40 bytes.
    private const int MaxText = 512;

    private readonly byte[] _typeText = new byte[MaxText];
    private readonly byte[] _keyText = new byte[MaxText];
    private byte[] _client = [];
    private volatile bool _isGreeted;
    private volatile bool _isAuthenticated = isValid is null;
    private bool _isHeaderSeen;
    private long _next;

    /// <summary>Id of the client; null before its first message.</summary>
    public GrainId? Client { get; private set; }

    /// <summary>Whether the client has sent a valid preamble, and a valid token if it needs one. Any thread.</summary>
    public bool IsIdentified => _isGreeted && _isAuthenticated;

    /// <summary>Validates the data that arrived since the last call.</summary>
    /// <param name="buffer">All data that arrived and was not consumed yet.</param>
    /// <returns>The reason for a rejection; null: the data is valid.</returns>
    public string? Inspect(in ReadOnlySequence<byte> buffer)
    {
        while (_next < buffer.Length)
        {
            ReadOnlySequence<byte> rest = buffer.Slice(_next);
            if (!_isGreeted)
            {
                if (rest.Length < LengthBytes)
                {
                    return null;
                }

                int greeting = OrleansFrame.ReadLength(rest);
                if (greeting is <= 0 or > MaxGreeting)
                {
                    return "it does not speak the client protocol";
                }

                if (rest.Length < LengthBytes + greeting)
                {
                    return null;
                }

                if (OrleansFrame.ImpersonatesSilo(rest.Slice(LengthBytes, greeting).ToArray()))
                {
                    return ForgedSender;
                }

                _isGreeted = true;
                _next += LengthBytes + greeting;
                continue;
            }

            if (rest.Length < 2 * LengthBytes)
            {
                return null;
            }

            int header = OrleansFrame.ReadLength(rest);
            int body = OrleansFrame.ReadLength(rest.Slice(LengthBytes));
            if (header is <= 0 or > MaxHeader || body < 0)
            {
                return NoMessage;
            }

            // The header is checked before the body has arrived, so that an unauthenticated client cannot make the node wait for
            // it.
            if (!_isHeaderSeen)
            {
                if (rest.Length < (2 * LengthBytes) + header)
                {
                    return null;
                }

                if (InspectHeader(rest.Slice(2 * LengthBytes, header)) is { } wrong)
                {
                    return wrong;
                }

                _isHeaderSeen = true;
            }

            if (body > longest)
            {
                return $"it sent a message of {body} bytes, and the limit is {longest}";
            }

            if (!_isAuthenticated && body > MaxUnauthenticatedBody)
            {
                return $"it sent a message of {body} bytes before it sent a valid token";
            }

            // Orleans also waits for the whole message.
            long whole = (2 * LengthBytes) + header + (long)body;
            if (rest.Length < whole)
            {
                return null;
            }

            if (InspectBody(rest.Slice((2 * LengthBytes) + header, body)) is { } problem)
            {
                return problem;
            }

            _isHeaderSeen = false;
            _next += whole;
        }

        return null;
    }

    /// <summary>Records that bytes of the buffer were consumed.</summary>
    public void Taken(long bytes) => _next -= bytes;

    private string? InspectHeader(in ReadOnlySequence<byte> header)
    {
        try
        {
            // The session resolves references between objects. A header has none.
            var reader = Reader.Create(header, session: null!);
            uint flags = reader.ReadUInt32();
            reader.ReadInt64();
            ReadOnlySpan<byte> type = _typeText.AsSpan(0, OrleansFrame.ReadText(ref reader, _typeText));
            ReadOnlySpan<byte> key = _keyText.AsSpan(0, OrleansFrame.ReadText(ref reader, _keyText));
            if (!type.StartsWith(GrainTypePrefix.ClientPrefixBytes.Span) || key.StartsWith(ExternalCaller.MarkOfSilos) || key.IsEmpty)
            {
                return ForgedSender;
            }

            if (Client is not null && !IsClients(key))
            {
                return "it sent a message in the name of another client";
            }

            if (Client is null)
            {
                _client = key.ToArray();
                Client = new GrainId(new GrainType(type.ToArray()), new IdSpan(_client));
                greeted(Client.Value);
            }

            uint direction = (flags >> DirectionShift) & DirectionMask;
            return InspectTarget(ref reader, direction, out bool isSystemTarget)
                ?? InspectOptionalFields(ref reader, flags, header)
                ?? (_isAuthenticated || isSystemTarget || direction == Response ? null : "it called a grain before it sent a valid token");
        }
        catch (Exception e)
            when (e
                    is InvalidOperationException
                        or ArgumentException
                        or IndexOutOfRangeException
                        or OverflowException
                        or FormatException
                        or SerializerException
            )
        {
            return NoMessage;
        }
    }

    /// <summary>
    /// Validates the target. A call to a grain other than a system target would activate that grain before Orleans authorizes the
    /// caller.
    /// </summary>
    private string? InspectTarget(ref Reader<ReadOnlySequenceInput> reader, uint direction, out bool isSystemTarget)
    {
        ReadOnlySpan<byte> type = _typeText.AsSpan(0, OrleansFrame.ReadText(ref reader, _typeText));
        ReadOnlySpan<byte> key = _keyText.AsSpan(0, OrleansFrame.ReadText(ref reader, _keyText));
        OrleansFrame.Skip(ref reader);
        IPEndPoint? silo = OrleansFrame.ReadSilo(ref reader);
        isSystemTarget = type.StartsWith(GrainTypePrefix.SystemTargetPrefixBytes.Span);
        if (type.IsEmpty || key.IsEmpty || direction is not (Request or Response or OneWay) || (isSystemTarget && silo is null))
        {
            return NoMessage;
        }

        if (isSystemTarget && !isOfCluster(silo!))
        {
            return $"it sent a message for a node at {silo}, which is not in this cluster; clients must connect to the "
                + "gateway's own address";
        }

        if (direction == Response && (isSystemTarget || AsksNoClient(type)))
        {
            return "it sent a response to a request that no client receives";
        }

        return null;
    }

    /// <summary>
    /// Validates the header fields after the silos. The most important one is the caller's context, which may contain values of
    /// any type.
    /// </summary>
    private string? InspectOptionalFields(ref Reader<ReadOnlySequenceInput> reader, uint flags, in ReadOnlySequence<byte> header)
    {
        if ((flags & HasTimeToLive) != 0)
        {
            reader.ReadInt32();
        }

        if ((flags & HasInterface) != 0 && reader.ReadVarUInt32() is > 0 and uint type)
        {
            reader.ReadInt32();
            reader.Skip(type);
        }

        if ((flags & HasInterfaceVersion) != 0)
        {
            reader.ReadVarUInt32();
        }

        if (
            (flags & HasMovedGrains) != 0
            && (((flags >> DirectionShift) & DirectionMask) != Response || !IsAboutClient(ref reader, header))
        )
        {
            // Only silos send each other the locations of grains.
            return NoMessage;
        }

        uint values = (flags & HasContext) != 0 ? reader.ReadVarUInt32() : 0;
        for (uint i = 0; i < values; i++)
        {
            // The encoded length of the name is its real length plus one.
            uint length = Math.Max(reader.ReadVarUInt32(), 1) - 1;
            if (!_isAuthenticated && length == Token.Length)
            {
                _isAuthenticated =
                    reader.ReadBytes(length).AsSpan().SequenceEqual(Token)
                    && NestedValues.TextOf(reader, MaxToken) is { } token
                    && isValid!(token);
            }
            else
            {
                reader.Skip(length);
            }

            if (!NestedValues.TrySkip(ref reader))
            {
                return TooDeep;
            }
        }

        return null;
    }

    /// <summary>
    /// Whether this client is the only moved grain in the header. A response repeats this field from its request. It is set if a
    /// call to an observer first went to the client's former gateway.
    /// </summary>
    private bool IsAboutClient(ref Reader<ReadOnlySequenceInput> reader, in ReadOnlySequence<byte> header)
    {
        uint count = reader.ReadVarUInt32();
        ReadOnlySequence<byte> moved = header.Slice(reader.Position);
        if (count > MaxMovedGrains)
        {
            return false;
        }

        for (uint i = 0; i < count; i++)
        {
            if (!NestedValues.TrySkip(ref reader))
            {
                return false;
            }
        }

        return movedGrains(moved, (int)count).All(grain => grain.Type == Client!.Value.Type && IsClients(grain.Key.AsSpan()));
    }

    private bool IsClients(ReadOnlySpan<byte> key) =>
        key.StartsWith(_client) && (key.Length == _client.Length || key[_client.Length] == ObserverMark);

    private static string? InspectBody(in ReadOnlySequence<byte> body)
    {
        try
        {
            var reader = Reader.Create(body, session: null!);
            return body.IsEmpty || NestedValues.TrySkip(ref reader) ? null : TooDeep;
        }
        catch (Exception e)
            when (e is InvalidOperationException or ArgumentException or IndexOutOfRangeException or OverflowException or FormatException)
        {
            // The body ends early, as an empty response does. Its existing part is not nested too deeply.
            return null;
        }
    }

    private bool AsksNoClient(ReadOnlySpan<byte> type)
    {
        foreach (GrainType known in asksNoClient)
        {
            if (type.SequenceEqual(known.AsSpan()))
            {
                return true;
            }
        }

        return false;
    }
}
