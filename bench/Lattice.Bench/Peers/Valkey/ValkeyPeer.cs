using System.Diagnostics;

namespace Lattice.Bench.Peers.Valkey;

/// <summary>A primary and two replicas of Valkey, which sync every write.</summary>
internal sealed class ValkeyPeer(string folder) : ILocalPeer
{
    public const string PeerName = "valkey";

    private readonly int[] _ports = LocalProcesses.FreePorts(3);

    public string Name => PeerName;

    public string Description =>
        "a primary and 2 replicas, appendfsync always; each write waits with WAITAOF for the disks of the primary and of one replica. "
        + "Reads go to the primary, which does not confirm that it still is one";

    public string Address => $"127.0.0.1:{_ports[0]}";

    public LocalProcesses Processes { get; } = new();

    public async Task StartAsync(CancellationToken cancellation)
    {
        foreach ((int index, int port) in _ports.Index())
        {
            string data = Directory.CreateDirectory(Path.Combine(folder, $"{port}")).FullName;
            ProcessStartInfo start = RedisPeer.Server($"{port}", data, "valkey-server");
            string[] role = index == 0 ? ["--repl-diskless-sync-delay", "0"] : ["--replicaof", "127.0.0.1", $"{_ports[0]}"];
            Array.ForEach(role, start.ArgumentList.Add);
            Processes.Start(index + 1, start, "Install valkey-server, and put it on the PATH.");
        }

        await using var client = new ValkeyStoreClient(Address, replicas: 2);
        await Patience.UntilAsync(
            "The first write to all servers of Valkey",
            async () =>
            {
                await client.WriteAsync("ready"u8.ToArray(), "yes"u8.ToArray(), cancellation);
                return "";
            },
            cancellation
        );
    }

    public ValueTask DisposeAsync() => Processes.DisposeAsync();
}
