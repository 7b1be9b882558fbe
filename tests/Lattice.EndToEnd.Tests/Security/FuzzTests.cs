using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.Grains;
using Lattice.Protocol.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Serialization;

namespace Lattice.EndToEnd.Tests.Security;

/// <summary>
/// Sends random and nearly valid bytes to every port of a node. The node must neither crash nor use much memory, and must serve
/// other clients. The seed makes runs reproducible; <c>LATTICE_FUZZ_ROUNDS</c> sets the number of connections per port.
/// </summary>
[Full(Part.Security)]
public sealed class FuzzTests
{
    private const int Seed = 20260101;
    private const int DefaultRounds = 150;
    private const int AtOnce = 16;
    private const long MaxGrowth = 256L << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(100);

    private static int Rounds =>
        int.TryParse(Environment.GetEnvironmentVariable("LATTICE_FUZZ_ROUNDS"), CultureInfo.InvariantCulture, out int rounds)
            ? rounds
            : DefaultRounds;

    [Fact]
    public async Task Fuzzed_bytes_do_not_crash_a_node_without_authentication()
    {
        using var cluster = new TestCluster(nodes: 1);
        await FuzzAsync(cluster, token: null);
    }

    [Fact]
    public async Task Fuzzed_bytes_do_not_crash_a_node_with_tokens()
    {
        using var files = new SecurityFiles();
        using var cluster = new TestCluster(nodes: 1, files.Tokens);
        ProcessResult made = cluster.Run("token", "create", "operator", "--role", "admin");
        made.AssertSucceeded();
        await File.WriteAllTextAsync(files.OperatorTokenFile, made.Output);
        await FuzzAsync(cluster, made.Output.Trim());
    }

    [Fact]
    public async Task Fuzzed_bytes_do_not_crash_a_node_with_TLS()
    {
        using var files = new SecurityFiles();
        using var cluster = new TestCluster(nodes: 1, files.TokensAndTls);
        ProcessResult made = cluster.Run("token", "create", "operator", "--role", "admin");
        made.AssertSucceeded();
        await File.WriteAllTextAsync(files.OperatorTokenFile, made.Output);
        var tls = new LatticeTls(files.PathOf("client.pem"), files.PathOf("client.key"), files.PathOf("ca.pem"));
        await FuzzAsync(cluster, made.Output.Trim(), tls);
    }

    [Fact]
    public async Task Deeply_nested_values_do_not_crash_a_node()
    {
        using var cluster = new TestCluster(nodes: 1);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        byte[] conversation = await RecordGrainCallsAsync(cluster, token: null, tls: null);

        // The recorded greeting and first message, with another body.
        int message = sizeof(int) + BinaryPrimitives.ReadInt32LittleEndian(conversation);
        int body = message + (2 * sizeof(int)) + BinaryPrimitives.ReadInt32LittleEndian(conversation.AsSpan(message));
        byte[] nested = Nested(levels: 100_000);
        BinaryPrimitives.WriteInt32LittleEndian(conversation.AsSpan(message + sizeof(int)), nested.Length);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPEndPoint.Parse(cluster.GatewayOf(1)));
        await socket.SendAsync((byte[])[.. conversation.AsSpan(0, body), .. nested]);

        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        try
        {
            while (await socket.ReceiveAsync(new byte[4096], SocketFlags.None, deadline.Token) > 0)
            {
                // The node's greeting.
            }
        }
        catch (SocketException)
        {
            // The node closed the connection.
        }

        cluster.Run("put", "after", "all").AssertSucceeded();
        Assert.True(cluster[1].IsRunning, cluster.Logs());
    }

    /// <summary>Orleans' encoding of deeply nested arrays, created on a thread with a large stack.</summary>
    private static byte[] Nested(int levels)
    {
        object[] value = [];
        for (int i = 0; i < levels; i++)
        {
            value = [value];
        }

        byte[] written = [];
        using ServiceProvider services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        var thread = new Thread(
            () => written = services.GetRequiredService<Serializer>().SerializeToArray<object>(value),
            maxStackSize: 1 << 30
        );
        thread.Start();
        thread.Join();
        return written;
    }

    private static async Task FuzzAsync(TestCluster cluster, string? token, LatticeTls? tls = null)
    {
        cluster.StartAll();
        cluster.WaitUntilHealthy(TimeSpan.FromSeconds(60));
        byte[][] conversations = [await RecordRequestsAsync(cluster, token, tls), await RecordGrainCallsAsync(cluster, token, tls)];
        Assert.Equal([tls is null, false], conversations.Select(BeginsAsRequests));
        byte[] request = Encoding.ASCII.GetBytes("GET /metrics HTTP/1.1\r\nHost: localhost\r\nAccept: */*\r\nContent-Length: 0\r\n\r\n");
        long before = cluster[1].ResidentBytes;

        foreach (byte[] conversation in conversations)
        {
            await SendAsync(cluster.GatewayOf(1), conversation, seed: Seed);
            await SendAsync(cluster.AddressOf(1), conversation, seed: Seed + 1);
        }

        await SendAsync(cluster.MetricsOf(1), request, seed: Seed + 2);

        Assert.True(cluster[1].IsRunning, cluster.Logs());
        cluster.WaitUntilHealthy();
        cluster.Run("put", "after", "all").AssertSucceeded();
        Assert.Equal("all", cluster.Run("get", "after").Output.TrimEnd());
        Assert.True(
            cluster[1].ResidentBytes - before < MaxGrowth,
            $"The node grew from {before >> 20} to {cluster[1].ResidentBytes >> 20} MiB."
        );
    }

    private static bool BeginsAsRequests(byte[] conversation) => conversation.AsSpan().StartsWith(RequestStream.Mark.Span);

    /// <summary>Records the bytes of a client that reads and writes on a request connection.</summary>
    private static async Task<byte[]> RecordRequestsAsync(TestCluster cluster, string? token, LatticeTls? tls)
    {
        using var proxy = new RecordingProxy(cluster.GatewayOf(1));
        var options = new LatticeClientOptions
        {
            ClusterName = cluster.Name,
            Token = token,
            Tls = tls,
            RequestTimeout = TimeSpan.FromSeconds(30),
        };
        options.Gateways.Add(proxy.Address);
        await using LatticeClient client = await LatticeClient.ConnectAsync(options);
        for (int i = 0; i < 5; i++)
        {
            await client.PutAsync($"recorded/{i}", "value");
            await client.GetAsync($"recorded/{i}");
        }

        await client.Administration.StatusAsync();
        return proxy.Longest;
    }

    /// <summary>Records the bytes of a plain Orleans client.</summary>
    private static async Task<byte[]> RecordGrainCallsAsync(TestCluster cluster, string? token, LatticeTls? tls)
    {
        using var proxy = new RecordingProxy(cluster.GatewayOf(1));
        using IHost application = PlainOrleansClient.Create(cluster.Name, proxy.Address, token, tls);
        await application.StartAsync();
        IClusterClient client = application.Services.GetRequiredService<IClusterClient>();
        await client.GetGrain<INodeGrain>(0).Topology();
        await client.GetGrain<IShardGrain>(1).Query(new ShardRequest { Payload = new byte[16], TimeoutMs = 5000 });
        await application.StopAsync();
        return proxy.Longest;
    }

    private static Task SendAsync(string address, byte[] valid, int seed) =>
        Parallel.ForEachAsync(Enumerable.Range(0, Rounds), new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (round, _) =>
        {
            byte[] bytes = Make(new Random((seed * 1_000_003) + round), valid);
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            try
            {
                await socket.ConnectAsync(IPEndPoint.Parse(address));
                using var deadline = new CancellationTokenSource(Timeout);
                await socket.SendAsync(bytes, SocketFlags.None, deadline.Token);
                byte[] answer = new byte[4096];
                while (await socket.ReceiveAsync(answer, SocketFlags.None, deadline.Token) > 0)
                {
                    // Any reply is accepted.
                }
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // The node closed the connection or did not reply.
            }
        });

    private static byte[] Make(Random random, byte[] valid)
    {
        byte[] bytes;
        switch (random.Next(BeginsAsRequests(valid) ? 6 : 5))
        {
            case 0:
                bytes = new byte[random.Next(1, 4096)];
                random.NextBytes(bytes);
                return bytes;
            case 1:
                bytes = new byte[random.Next(1, valid.Length + 512)];
                random.NextBytes(bytes);
                valid.AsSpan(0, Math.Min(random.Next(valid.Length), bytes.Length)).CopyTo(bytes);
                return bytes;
            case 2:
                // A valid greeting, then invalid lengths.
                int mark = BeginsAsRequests(valid) ? RequestStream.Mark.Length : 0;
                bytes = valid
                    .AsSpan(
                        0,
                        Math.Min(valid.Length, mark + 4 + Math.Clamp(BinaryPrimitives.ReadInt32LittleEndian(valid.AsSpan(mark)), 0, 1024))
                    )
                    .ToArray();
                byte[] lengths = new byte[64];
                random.NextBytes(lengths);
                BinaryPrimitives.WriteInt32LittleEndian(lengths, random.Next(-2, 70_000));
                BinaryPrimitives.WriteInt32LittleEndian(
                    lengths.AsSpan(4),
                    random.Next(2) == 0 ? int.MaxValue : random.Next(-2, 200_000_000)
                );
                return [.. bytes, .. lengths];
            case 5:
                bytes = (byte[])valid.Clone();
                DamageBehindTheCheck(random, bytes);
                return bytes;
            default:
                bytes = (byte[])valid.Clone();
                for (int i = random.Next(1, 9); i > 0; i--)
                {
                    bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
                }

                return bytes;
        }
    }

    /// <summary>Changes requests and corrects their checksums, so that the node parses them.</summary>
    private static void DamageBehindTheCheck(Random random, byte[] conversation)
    {
        Span<byte> rest = conversation.AsSpan(RequestStream.Mark.Length);
        while (rest.Length > FrameStream.LengthBytes)
        {
            int length = Math.Min(BinaryPrimitives.ReadInt32LittleEndian(rest), rest.Length - FrameStream.LengthBytes);
            Span<byte> frame = rest.Slice(FrameStream.LengthBytes, length);
            if (random.Next(2) == 0 && length > sizeof(ulong))
            {
                frame[random.Next(sizeof(ulong), length)] = (byte)random.Next(256);
                RequestStream.Seal(frame);
            }

            rest = rest[(FrameStream.LengthBytes + length)..];
        }
    }
}
