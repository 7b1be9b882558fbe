using System.Diagnostics;
using StackExchange.Redis;

namespace Lattice.Bench.Peers;

/// <summary>One local Redis server that syncs every write.</summary>
internal sealed class RedisPeer(string folder) : ILocalPeer
{
    public const string PeerName = "redis";

    private readonly LocalProcesses _processes = new();
    private readonly int _port = LocalProcesses.FreePorts(1)[0];

    public string Name => PeerName;

    public LocalProcesses Processes => _processes;

    public string Description => "1 server without replicas, appendfsync always";

    public string Address => $"127.0.0.1:{_port}";

    public static ProcessStartInfo Server(string port, string folder, string program = "redis-server") =>
        new(
            program,
            ["--port", port, "--bind", "127.0.0.1", "--dir", folder, "--save", "", "--appendonly", "yes", "--appendfsync", "always"]
        );

    public async Task StartAsync(CancellationToken cancellation)
    {
        Directory.CreateDirectory(folder);
        _processes.Start(1, Server($"{_port}", folder), "Install the Debian package redis-server.");
        await using var connection = await Patience.UntilAsync(
            "The start of Redis",
            async () => await ConnectionMultiplexer.ConnectAsync(Address),
            cancellation
        );
    }

    public ValueTask DisposeAsync() => _processes.DisposeAsync();
}
