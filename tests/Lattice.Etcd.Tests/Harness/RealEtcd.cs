namespace Lattice.Etcd.Tests.Harness;

/// <summary>One server of Debian's etcd.</summary>
internal sealed class RealEtcd : IDisposable
{
    private readonly TestFolder _folder = new();
    private Tool? _server;

    public Connection Connection { get; } = new($"http://127.0.0.1:{Ports.Free()}");

    public async Task StartAsync(string? snapshot = null)
    {
        string peer = $"http://127.0.0.1:{Ports.Free()}";
        string member = $"--data-dir={_folder.File("data")} --initial-cluster=default={peer} --initial-advertise-peer-urls={peer}";
        if (snapshot is not null)
        {
            await Tool.EtcdctlAsync(Connection.Url, $"snapshot restore {snapshot} {member}");
        }

        // A slow disk must not let its requests time out.
        string urls = $"--listen-peer-urls={peer} --listen-client-urls={Connection.Url} --advertise-client-urls={Connection.Url}";
        _server = new Tool("etcd", $"{member} {urls} --unsafe-no-fsync --bcrypt-cost=4".Split(' '));
        await _server.PrintsAsync("serving insecure client requests");
        await _server.PrintsAsync("enabled capabilities for version 3.4");
    }

    public void Dispose()
    {
        Connection.Dispose();
        _server?.Dispose();
        _folder.Dispose();
    }
}
