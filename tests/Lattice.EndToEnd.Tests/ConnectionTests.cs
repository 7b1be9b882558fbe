using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.Grains.Requests;
using Lattice.Protocol.Streams;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests;

/// <summary>Clients that only consume a node's resources.</summary>
[Full(Part.Security)]
public sealed class ConnectionTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Idle_connections_leave_enough_file_descriptors_for_a_node()
    {
        using var cluster = new TestCluster(nodes: 1, "[storage]\nmax_wal_size_mb = 1");
        string binary = Path.Combine(cluster.Root, "lattice");
        await File.WriteAllTextAsync(binary, $"#!/bin/sh\nulimit -n 450\nexec '{LatticeBinary.Path}' \"$@\"\n");
        ProcessResult.OfTool("chmod", "+x", binary).AssertSucceeded();
        cluster.Start(1, binary);
        cluster.WaitUntilHealthy();
        var options = new LatticeClientOptions { ClusterName = cluster.Name, RequestTimeout = TimeSpan.FromSeconds(60) };
        options.Gateways.Add(cluster.GatewayOf(1));
        await using LatticeClient client = await LatticeClient.ConnectAsync(options);

        List<Socket> idle = [.. Enumerable.Range(0, 400).Select(_ => Connect(cluster.GatewayOf(1)))];
        for (int i = 0; i < 6; i++)
        {
            // Each value needs a new log segment.
            Exception? failure = await Record.ExceptionAsync(() => client.PutAsync("large"u8.ToArray(), new byte[900_000]));
            Assert.True(failure is null, $"{failure}\n{cluster.Logs()}");
        }

        // Later clients are served after the idle connections are closed.
        Eventually.Holds(() => cluster.Run("put", "after", "all"), put => put.ExitCode == 0, TimeSpan.FromSeconds(60), cluster.Logs);
        Assert.Contains("rejected or closed", cluster[1].Output, StringComparison.Ordinal);
        idle.ForEach(socket => socket.Dispose());
    }

    [Fact]
    public async Task A_connection_without_a_greeting_is_closed_on_every_port()
    {
        using var cluster = new TestCluster(nodes: 1);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        byte[][] openings =
        [
            [],
            [.. "LATT"u8],
            [200, 0, 0, 0],
        ];

        List<Task> ended =
        [
            EndAsync(Connect(cluster.MetricsOf(1)), []),
            EndAsync(Connect(cluster.AddressOf(1)), openings[0]),
            EndAsync(Connect(cluster.AddressOf(1)), openings[1]),
        ];
        ended.AddRange(openings.Select(said => EndAsync(Connect(cluster.GatewayOf(1)), said)));

        await Task.WhenAll(ended).WaitAsync(Timeout);
    }

    [Fact]
    public async Task Clients_that_do_not_read_their_replies_use_little_of_a_nodes_memory()
    {
        const int clients = 10;
        const int records = 7;
        using var cluster = new TestCluster(shards: 1);

        // A heap limit of 1 GiB, because without one .NET returns memory late.
        string binary = Path.Combine(cluster.Root, "lattice");
        await File.WriteAllTextAsync(binary, $"#!/bin/sh\nDOTNET_GCHeapHardLimit=40000000 exec '{LatticeBinary.Path}' \"$@\"\n");
        ProcessResult.OfTool("chmod", "+x", binary).AssertSucceeded();
        cluster.Start(1, binary);
        cluster.Start(2);
        cluster.Start(3);
        cluster.WaitUntilHealthy();
        var options = new LatticeClientOptions { ClusterName = cluster.Name, RequestTimeout = Timeout };
        options.Gateways.Add(cluster.GatewayOf(1));
        await using LatticeClient client = await LatticeClient.ConnectAsync(options);
        for (byte i = 0; i < records; i++)
        {
            await client.PutAsync(new[] { i }, new byte[1 << 20]);
        }

        byte[] said = Requests(
            QueryBatch.EncodeGets([.. Enumerable.Range(0, records).Select(i => (ReadOnlyMemory<byte>)new[] { (byte)i })]),
            200
        );
        long before = cluster[1].ResidentBytes;
        long most = before;
        List<Socket> silent = [.. Enumerable.Range(0, clients).Select(_ => Connect(cluster.GatewayOf(1)))];
        silent.ForEach(socket => socket.Send(said));
        Eventually.Holds(
            () =>
            {
                most = Math.Max(most, cluster[1].ResidentBytes);
                return cluster.MetricsOfAsync(1).GetAwaiter().GetResult();
            },
            metrics =>
                Regex
                    .Match(
                        metrics,
                        "lattice_connections_refused_total.*reason=\"unread\".* (?<count>[0-9]+)",
                        RegexOptions.ExplicitCapture,
                        TimeSpan.FromSeconds(1)
                    )
                    .Groups["count"]
                    .Value == $"{clients}",
            TimeSpan.FromSeconds(120),
            cluster.Logs
        );

        output.WriteLine($"{before >> 20} MiB before, {most >> 20} MiB at most with {clients} clients");
        Assert.InRange((most - before) / clients, 0, 128 << 20);
        Assert.Equal("Healthy", cluster.Run("status").Output.Split('\n')[0].Split(' ')[^1]);
        silent.ForEach(socket => socket.Dispose());
    }

    /// <summary>The bytes of a client that sends the same request repeatedly.</summary>
    private static byte[] Requests(byte[] batch, int times)
    {
        var said = new ArrayBufferWriter<byte>();
        said.Write(RequestStream.Mark.Span);
        Write(said, RequestFrame.Greeting(token: null));
        for (ulong id = 1; id <= (ulong)times; id++)
        {
            Write(said, new RequestFrame(id, RequestKind.LocalQuery, Group: 1, TimeoutMs: 30_000, Caller: default, batch));
        }

        return said.WrittenSpan.ToArray();
    }

    private static void Write(ArrayBufferWriter<byte> said, RequestFrame frame)
    {
        byte[] bytes = new byte[frame.Length];
        frame.WriteTo(bytes);
        FrameStream.Write(said, bytes);
    }

    private static Socket Connect(string address)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(IPEndPoint.Parse(address));
        return socket;
    }

    /// <summary>Sends some bytes and waits until the node closes the connection.</summary>
    private static async Task EndAsync(Socket socket, byte[] says)
    {
        using (socket)
        {
            await socket.SendAsync(says);
            try
            {
                while (await socket.ReceiveAsync(new byte[100]) > 0)
                {
                    // The node's greeting.
                }
            }
            catch (SocketException)
            {
                // The node reset the connection.
            }
        }
    }
}
