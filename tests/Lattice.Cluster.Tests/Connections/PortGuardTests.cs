using System.IO.Pipelines;
using System.Net;
using Lattice.Core.Telemetry;
using Lattice.Embedded.Connections;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lattice.Cluster.Tests.Connections;

/// <summary>Limits per port: connections, connections per client address, and idle time.</summary>
public sealed class PortGuardTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly LatticeMeter _meter = new();

    public void Dispose() => _meter.Dispose();

    [Fact]
    public async Task One_client_address_can_use_half_of_a_ports_connections()
    {
        PortGuard guard = Guard(new ConnectionLimits(OpenFiles: 1000, InUse: 100, MaxClients: 8), Timeout);
        var end = new TaskCompletionSource();
        List<Task<bool>> greedy = [.. Enumerable.Range(0, 6).Select(_ => ConnectAsync(guard, "10.0.0.1", end.Task))];
        List<Task<bool>> others = [.. Enumerable.Range(2, 6).Select(i => ConnectAsync(guard, $"10.0.0.{i}", end.Task))];
        end.SetResult();

        Assert.Equal(4, (await Task.WhenAll(greedy)).Count(isServed => isServed));
        Assert.Equal(4, (await Task.WhenAll(others)).Count(isServed => isServed));
        Assert.True(await ConnectAsync(guard, "10.0.0.1", Task.CompletedTask));
    }

    [Fact]
    public async Task All_IPv6_addresses_of_one_network_count_as_one()
    {
        PortGuard guard = Guard(new ConnectionLimits(OpenFiles: 1000, InUse: 100, MaxClients: 2), Timeout);
        var end = new TaskCompletionSource();
        Task<bool> first = ConnectAsync(guard, "2001:db8::1", end.Task);

        Assert.False(await ConnectAsync(guard, "2001:db8::2", end.Task));
        Assert.True(await ConnectAsync(guard, "2001:db8:0:1::1", Task.CompletedTask));
        end.SetResult();
        Assert.True(await first);
    }

    [Fact]
    public async Task A_connection_without_a_token_is_closed_when_the_port_is_nearly_full()
    {
        var log = new ConnectionLog(_meter, TimeProvider.System, NullLogger<ConnectionLog>.Instance);
        var guard = new PortGuard(NodePort.Clients, new ConnectionLimits(1000, 100, MaxClients: 2), log, TimeSpan.FromMilliseconds(50))
        {
            ClosesStrangers = true,
        };
        var end = new TaskCompletionSource();
        Task[] strangers = [ConnectAsync(guard, "10.0.0.1", end.Task), ConnectAsync(guard, "10.0.0.2", end.Task)];

        await Eventually.HoldsAsync(() => log.CountRefused(NodePort.Clients, RefusalReason.Unidentified) > 0, Timeout, "one is closed");

        end.SetResult();
        await Task.WhenAll(strangers);
    }

    [Fact]
    public async Task An_idle_connection_is_closed()
    {
        PortGuard guard = Guard(new ConnectionLimits(1000, 100, 100), silence: TimeSpan.FromMilliseconds(50));
        Assert.False(await ConnectAsync(guard, "10.0.0.1", Task.CompletedTask, says: []).WaitAsync(Timeout));
    }

    [Theory]
    [InlineData(1024, 300)]
    [InlineData(450, 290)]
    [InlineData(1_048_576, 300)]
    public void Client_and_HTTP_connections_leave_file_descriptors_for_log_state_and_peers(int openFiles, int inUse)
    {
        var limits = new ConnectionLimits(openFiles, inUse, MaxClients: 10_000);

        Assert.InRange(limits.Reserved, Math.Min((openFiles - inUse) / 3, 1000), openFiles - inUse);
        foreach (NodePort port in (NodePort[])[NodePort.Clients, NodePort.Http])
        {
            Assert.False(limits.IsReserved(port, openFiles - limits.Reserved - 1));
            Assert.True(limits.IsReserved(port, openFiles - limits.Reserved));
        }

        Assert.False(limits.IsReserved(NodePort.Nodes, openFiles - 1));
        Assert.True(limits.Of(NodePort.Nodes) < limits.Reserved || openFiles > 10_000);
        Assert.InRange(limits.Of(NodePort.Clients), 1, 10_000);
    }

    private PortGuard Guard(ConnectionLimits limits, TimeSpan silence) =>
        new(NodePort.Clients, limits, new ConnectionLog(_meter, TimeProvider.System, NullLogger<ConnectionLog>.Instance), silence);

    /// <summary>Opens a connection that sends some bytes and stays open until the test ends it.</summary>
    /// <returns>Whether it was served with these bytes.</returns>
    private static async Task<bool> ConnectAsync(PortGuard guard, string from, Task end, byte[]? says = null)
    {
        var input = new Pipe();
        var context = new DefaultConnectionContext(from)
        {
            RemoteEndPoint = new IPEndPoint(IPAddress.Parse(from), 1234),
            Transport = new Transport(input.Reader, new Pipe().Writer),
        };
        if (says is null)
        {
            await input.Writer.WriteAsync("hello"u8.ToArray());
        }

        bool isServed = false;
        await guard.OnConnectionAsync(context, async served =>
        {
            isServed = (await served.Transport.Input.ReadAsync()).Buffer.Length == "hello".Length;
            await end;
        });
        return isServed;
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
