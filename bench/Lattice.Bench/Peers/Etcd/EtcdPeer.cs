using System.Diagnostics;
using System.Globalization;

namespace Lattice.Bench.Peers.Etcd;

/// <summary>Three local nodes of etcd (Debian package <c>etcd-server</c>).</summary>
internal sealed class EtcdPeer(string folder, bool hasTls = false) : IReplicatedPeer
{
    public const string PeerName = "etcd";

    private const int Nodes = 3;

    // The maximum that etcd's documentation recommends. With the default of 2 GiB it refuses writes after some minutes of 64 KiB
    // values, because it also keeps old revisions.
    private const long QuotaBytes = 8L << 30;

    private readonly LocalProcesses _processes = new();
    private readonly int[] _ports = LocalProcesses.FreePorts(2 * Nodes);
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(2) };

    public string Name => PeerName;

    public string Description => "3 replicas, fsync before the acknowledgement, linearizable reads; one gRPC connection to each node";

    public string Address => string.Join(',', Enumerable.Range(1, Nodes).Select(ClientUrl)) + (hasTls ? $"#{Tls.Folder}" : "");

    private Certificates Tls => new(Path.Combine(folder, "etcd-tls"));

    private string Scheme => hasTls ? "https" : "http";

    public async Task StartAsync(CancellationToken cancellation)
    {
        Tls.Create();
        for (int node = 1; node <= Nodes; node++)
        {
            StartNode(node, "new");
        }

        var client = new EtcdStoreClient(Address);
        await using (client.ConfigureAwait(false))
        {
            await Patience
                .UntilAsync(
                    "The first write to etcd",
                    async () =>
                    {
                        await client.WriteAsync("ready"u8.ToArray(), "yes"u8.ToArray(), cancellation).ConfigureAwait(false);
                        return "";
                    },
                    cancellation
                )
                .ConfigureAwait(false);
        }
    }

    public LocalProcesses Processes => _processes;

    public async Task<int> LeaderAsync(int silent, CancellationToken cancellation)
    {
        foreach (int node in Enumerable.Range(1, Nodes).Where(n => n != silent))
        {
            string metrics = await _http.GetStringAsync(new Uri($"{ClientUrl(node)}/metrics"), cancellation).ConfigureAwait(false);
            if (metrics.Contains("\netcd_server_is_leader 1\n", StringComparison.Ordinal))
            {
                return node;
            }
        }

        return 0;
    }

    public async Task RestartAsync(int node, CancellationToken cancellation)
    {
        StartNode(node, "existing");
        await Patience
            .UntilAsync(
                $"etcd's node {node}",
                async () =>
                    (await _http.GetStringAsync(new Uri($"{ClientUrl(node)}/health"), cancellation).ConfigureAwait(false)).Contains(
                        "true",
                        StringComparison.Ordinal
                    )
                        ? ""
                        : null,
                cancellation
            )
            .ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _processes.DisposeAsync().ConfigureAwait(false);
    }

    private string ClientUrl(int node) => string.Create(CultureInfo.InvariantCulture, $"{Scheme}://127.0.0.1:{_ports[(2 * node) - 2]}");

    private string PeerUrl(int node) => string.Create(CultureInfo.InvariantCulture, $"{Scheme}://127.0.0.1:{_ports[(2 * node) - 1]}");

    private string[] TlsOptions(string prefix) =>
        hasTls
            ?
            [
                $"--{prefix}cert-file={Tls.Certificate}",
                $"--{prefix}key-file={Tls.Key}",
                $"--{prefix}trusted-ca-file={Tls.Authority}",
                $"--{prefix}client-cert-auth",
            ]
            : [];

    private void StartNode(int node, string state)
    {
        string members = string.Join(',', Enumerable.Range(1, Nodes).Select(n => $"n{n}={PeerUrl(n)}"));
        _processes.Start(
            node,
            new ProcessStartInfo(
                "etcd",
                [
                    "--name",
                    $"n{node}",
                    "--data-dir",
                    Path.Combine(folder, $"etcd-{node}"),
                    "--listen-client-urls",
                    ClientUrl(node),
                    "--advertise-client-urls",
                    ClientUrl(node),
                    "--listen-peer-urls",
                    PeerUrl(node),
                    "--initial-advertise-peer-urls",
                    PeerUrl(node),
                    "--initial-cluster",
                    members,
                    "--initial-cluster-state",
                    state,
                    "--log-level",
                    "error",
                    "--quota-backend-bytes",
                    QuotaBytes.ToString(CultureInfo.InvariantCulture),
                    .. TlsOptions(prefix: ""),
                    .. TlsOptions(prefix: "peer-"),
                ]
            ),
            "Install the Debian package etcd-server."
        );
    }
}
