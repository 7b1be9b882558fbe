using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Text;
using Lattice.Embedded.Security;
using Lattice.Grains.Abstractions.Access;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Serialization.Session;

namespace Lattice.Cluster.Tests.Security;

/// <summary>Checks the messages that a client may send through a gateway, byte by byte.</summary>
public sealed class ClientFrameInspectorTests
{
    private const uint Request = 1;
    private const uint Response = 2;
    private const uint HasContext = 1 << 4;
    private const uint HasMovedGrains = 1 << 7;

    private static readonly ServiceProvider Serialization = new ServiceCollection().AddSerializer().BuildServiceProvider();
    private static readonly Serializer<GrainAddressCacheUpdate> Updates = Serialization.GetRequiredService<
        Serializer<GrainAddressCacheUpdate>
    >();
    private static readonly Func<ReadOnlySequence<byte>, int, IEnumerable<GrainId>> MovedGrains = GatewayGuard.MovedGrains(
        Serialization.GetRequiredService<SerializerSessionPool>(),
        Updates
    );

    private static readonly byte[] Greeting = [3, 0, 0, 0, 1, 2, 3];
    private static readonly IPEndPoint Node = new(IPAddress.Parse("10.0.0.1"), 5001);

    [Fact]
    public void A_clients_own_messages_pass_however_they_are_split()
    {
        byte[] said =
        [
            .. Greeting,
            .. Message("sys.client", "abc", "shard", "1"),
            .. Message("sys.client", "abc+observer", "grain", "1", Response),
            .. Message("sys.client", "abc", "sys.svc.manifest", "1", targetSilo: Node),
        ];
        for (int piece = 1; piece <= said.Length; piece++)
        {
            ClientFrameInspector inspector = New(out List<GrainId> greeted);
            for (int end = piece; end < said.Length; end += piece)
            {
                Assert.Null(inspector.Inspect(new ReadOnlySequence<byte>(said, 0, end)));
            }

            Assert.Null(inspector.Inspect(new ReadOnlySequence<byte>(said)));
            Assert.Equal("abc", Assert.Single(greeted).Key.ToString());
        }
    }

    [Fact]
    public void Consumed_bytes_are_not_inspected_again()
    {
        ClientFrameInspector inspector = New(out _);
        byte[] first = [.. Greeting, .. Message("sys.client", "abc", "shard", "1")];
        Assert.Null(inspector.Inspect(new ReadOnlySequence<byte>(first)));
        inspector.Taken(first.Length);
        Assert.Null(inspector.Inspect(new ReadOnlySequence<byte>(Message("sys.client", "abc", "shard", "1"))));
    }

    [Theory]
    [InlineData("shard", "1")]
    [InlineData("sys.svc.user.5A3F", "127.0.0.1:5001@1")]
    [InlineData("sys.client", "hosted-127.0.0.1:5001@1")]
    public void A_client_cannot_impersonate_a_grain_or_a_silo(string type, string key) =>
        Assert.Equal("it sent a message in the name of the cluster itself", Look(Message(type, key, "shard", "1")));

    [Fact]
    public void A_client_cannot_impersonate_another_client() =>
        Assert.Equal(
            "it sent a message in the name of another client",
            Look([.. Message("sys.client", "abc", "shard", "1"), .. Message("sys.client", "abd", "shard", "1")])
        );

    [Theory]
    [InlineData("shard")]
    [InlineData("sys.svc.user.5A3F")]
    public void A_client_cannot_answer_requests_between_nodes(string target) =>
        Assert.Equal(
            "it sent a response to a request that no client receives",
            Look(Message("sys.client", "abc", target, "1", Response, Node))
        );

    [Fact]
    public void A_client_cannot_make_a_node_connect_to_an_address_outside_the_cluster()
    {
        Assert.Null(Look(Message("sys.client", "abc", "sys.svc.manifest", "1", targetSilo: Node)));
        Assert.StartsWith(
            "it sent a message for a node at 169.254.1.1:80, which is not in this cluster",
            Look(Message("sys.client", "abc", "sys.svc.manifest", "1", targetSilo: new IPEndPoint(IPAddress.Parse("169.254.1.1"), 80))),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Without_a_valid_token_a_client_can_neither_activate_grains_nor_send_large_messages()
    {
        const string BeforeToken = "before it sent a valid token";
        Assert.Contains(BeforeToken, LookForToken(Message("sys.client", "abc", "cart", "1")), StringComparison.Ordinal);
        Assert.Contains(
            BeforeToken,
            LookForToken(Message("sys.client", "abc", "cart", "1", more: Token("guessed"), flags: HasContext)),
            StringComparison.Ordinal
        );

        // The body has not arrived yet: a node that waited for it would have to buffer it.
        byte[] large = Message("sys.client", "abc", "sys.svc.manifest", "1", targetSilo: Node, body: new byte[100_000]);
        Assert.Contains(BeforeToken, LookForToken(large[..^100_000]), StringComparison.Ordinal);
    }

    [Fact]
    public void An_oversized_message_is_refused_before_it_is_received()
    {
        byte[] large = Message("sys.client", "abc", "cart", "1", body: new byte[100_000]);
        var inspector = new ClientFrameInspector(_ => { }, [], Node.Equals, isValid: null, MovedGrains, longest: 99_999);
        Assert.Equal(
            "it sent a message of 100000 bytes, and the limit is 99999",
            inspector.Inspect(new ReadOnlySequence<byte>([.. Greeting, .. large[..^100_000]]))
        );
    }

    [Fact]
    public void A_valid_token_authenticates_all_later_messages_of_a_client()
    {
        ClientFrameInspector inspector = NewWithTokens();
        byte[] said =
        [
            .. Greeting,
            .. Message("sys.client", "abc", "sys.svc.manifest", "1", targetSilo: Node),
            .. Message("sys.client", "abc", "cart", "1", more: Token("valid"), flags: HasContext),
        ];
        Assert.Null(inspector.Inspect(new ReadOnlySequence<byte>(said, 0, said.Length - 1)));
        Assert.True(inspector.IsIdentified);
        Assert.Null(
            inspector.Inspect(new ReadOnlySequence<byte>([.. said, .. Message("sys.client", "abc", "cart", "2", body: new byte[100_000])]))
        );
    }

    [Fact]
    public void Invalid_messages_are_refused()
    {
        Assert.NotNull(Look(Message("sys.client", "abc", "sys.svc.manifest", "1")));
        Assert.NotNull(Look(Message("sys.client", "abc", "", "")));
        Assert.NotNull(Look(Message("sys.client", "abc", "shard", "1", direction: 0)));
        Assert.NotNull(Look([0xFF, 0xFF, 0xFF, 0xFF, 0, 0, 0, 0]));
        Assert.NotNull(New(out _).Inspect(new ReadOnlySequence<byte>("GET /metrics HTTP/1.1"u8.ToArray())));
    }

    [Fact]
    public void A_client_cannot_connect_as_a_silos_internal_client()
    {
        byte[] said = [.. "\u0001\u0002sys.client\u0003\u0004\u0005hosted-127.0.0.1:5001@1"u8];
        Assert.Equal(
            "it sent a message in the name of the cluster itself",
            New(out _).Inspect(new ReadOnlySequence<byte>([(byte)said.Length, 0, 0, 0, .. said]))
        );

        byte[] client = [.. "\u0001\u0002sys.client\u0003\u0004\u00050123456789abcdef0123456789abcdef in the cluster hosted-there"u8];
        Assert.Null(New(out _).Inspect(new ReadOnlySequence<byte>([(byte)client.Length, 0, 0, 0, .. client])));
    }

    [Theory]
    [InlineData(100, null)]
    [InlineData(30_000, "it sent values that are nested too deeply")]
    public void Values_nested_too_deeply_are_refused(int levels, string? problem)
    {
        // Each object begins as a field of the previous one; then all end.
        byte[] nested = [.. Enumerable.Repeat((byte)0b001_00_000, levels), .. Enumerable.Repeat((byte)0b111_00_000, levels)];
        Assert.Equal(problem, Look(Message("sys.client", "abc", "shard", "1", body: nested)));

        byte[] context = [Length(1), Length(1 + 4), .. "name"u8, .. nested];
        Assert.Equal(problem, Look(Message("sys.client", "abc", "shard", "1", more: context, flags: HasContext)));
    }

    [Fact]
    public void A_client_may_report_only_itself_as_moved()
    {
        byte[] itself = Moved("sys.client", "abc+observer");
        Assert.Null(Look(Message("sys.client", "abc+observer", "grain", "1", Response, flags: HasMovedGrains, more: itself)));

        Assert.NotNull(Look(Message("sys.client", "abc", "grain", "1", Request, flags: HasMovedGrains, more: itself)));
        Assert.NotNull(
            Look(Message("sys.client", "abc+observer", "grain", "1", Response, flags: HasMovedGrains, more: Moved("sys.client", "abd")))
        );
        Assert.NotNull(
            Look(Message("sys.client", "abc+observer", "grain", "1", Response, flags: HasMovedGrains, more: Moved("shard", "1")))
        );
        Assert.NotNull(
            Look(Message("sys.client", "abc+observer", "grain", "1", Response, flags: HasMovedGrains, more: [Length(1), 1, 2, 3]))
        );
    }

    private static string? Look(byte[] messages) => New(out _).Inspect(new ReadOnlySequence<byte>([.. Greeting, .. messages]));

    private static ClientFrameInspector New(out List<GrainId> greeted)
    {
        List<GrainId> heard = [];
        greeted = heard;
        return new ClientFrameInspector(heard.Add, [GrainType.Create("shard")], Node.Equals, isValid: null, MovedGrains);
    }

    private static string? LookForToken(byte[] messages) => NewWithTokens().Inspect(new ReadOnlySequence<byte>([.. Greeting, .. messages]));

    private static ClientFrameInspector NewWithTokens() => new(_ => { }, [], Node.Equals, token => token == "valid", MovedGrains);

    /// <summary>The request context of a call with a token, as Orleans encodes it.</summary>
    private static byte[] Token(string token) =>
        [
            Length(1),
            Length(CallerContext.Token.Length + 1),
            .. Encoding.ASCII.GetBytes(CallerContext.Token),
            0b010_01_000,
            Length(1),
            Length(token.Length),
            .. Encoding.ASCII.GetBytes(token),
        ];

    /// <summary>The header of a moved grain, as Orleans encodes it.</summary>
    private static byte[] Moved(string type, string key)
    {
        var former = new GrainAddress { GrainId = GrainId.Create(type, key), SiloAddress = SiloAddress.New(IPAddress.Loopback, 5001, 1) };
        return [Length(1), .. Updates.SerializeToArray(new GrainAddressCacheUpdate(former, validAddress: null))];
    }

    /// <summary>A message as Orleans encodes it.</summary>
    private static byte[] Message(
        string senderType,
        string senderKey,
        string targetType,
        string targetKey,
        uint direction = Request,
        IPEndPoint? targetSilo = null,
        uint flags = 0,
        byte[]? more = null,
        byte[]? body = null
    )
    {
        body ??= new byte[5];
        byte[] header =
        [
            .. BitConverter.GetBytes((direction << 16) | flags),
            .. new byte[8],
            .. Text(senderType),
            .. Text(senderKey),
            .. Text(targetType),
            .. Text(targetKey),
            Length(0),
            .. Silo(targetSilo),
            .. more ?? [],
        ];
        byte[] lengths = new byte[8];
        BinaryPrimitives.WriteInt32LittleEndian(lengths, header.Length);
        BinaryPrimitives.WriteInt32LittleEndian(lengths.AsSpan(4), body.Length);
        return [.. lengths, .. header, .. body];
    }

    private static byte[] Text(string text) => text.Length == 0 ? [1] : [Length(text.Length), 9, 9, 9, 9, .. Encoding.ASCII.GetBytes(text)];

    private static byte[] Silo(IPEndPoint? address)
    {
        if (address is null)
        {
            return [Length(0)];
        }

        // Hash, address, port in up to three bytes, generation.
        byte[] port = [(byte)((address.Port << 3) | 4), (byte)(address.Port >> 5), (byte)(address.Port >> 13)];
        byte[] ip = address.Address.GetAddressBytes();
        byte[] silo = [9, 9, 9, 9, Length(ip.Length), .. ip, .. port, 1, 0, 0, 0];
        return [Length(silo.Length), .. silo];
    }

    // Orleans' variable-length integers: values below 128 take one byte, whose lowest bit is set.
    private static byte Length(int length) => (byte)((length << 1) | 1);
}
