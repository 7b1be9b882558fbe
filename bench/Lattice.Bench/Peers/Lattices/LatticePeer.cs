using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Lattice.Bench.Peers.Lattices;

/// <summary>Local nodes with the published binary.</summary>
internal sealed class LatticePeer(string folder, LatticeSetup setup) : IReplicatedPeer
{
    public const string PeerName = "lattice";

    /// <summary>A second cluster, with another binary or less memory.</summary>
    public const string OtherName = "lattice-other";

    private readonly LocalProcesses _processes = new();
    private readonly int[] _ports = LocalProcesses.FreePorts(5 * setup.Nodes);
    private readonly string _cluster = string.Create(CultureInfo.InvariantCulture, $"bench-{Environment.ProcessId}");

    public string Name { get; init; } = PeerName;

    /// <summary>Tells the cluster from others of the same binary in a table.</summary>
    public string Label { get; init; } = "";

    public bool ServesEtcd { get; init; }

    public bool ServesHttp { get; init; }

    public string Description =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{setup.Nodes} replicas, fdatasync before the acknowledgement, {setup.Shards} data "
                + $"group{(setup.Shards == 1 ? "" : "s")}, verification {(setup.Verify ? "on" : "off")}, linearizable reads"
                + $"{(setup.MemoryMb > 0 ? $", memory_mb = {setup.MemoryMb}" : "")}"
        );

    public string Address =>
        string.Join(',', [_cluster, .. GatewayPorts.Select(port => $"127.0.0.1:{port}")])
        + (setup.HasTls ? $"#{File.ReadAllText(Secrets + ".token").Trim()}#{Tls.Folder}" : "");

    public async Task StartAsync(CancellationToken cancellation)
    {
        await StartProcessesAsync(cancellation).ConfigureAwait(false);
        await UntilHealthyAsync(cancellation).ConfigureAwait(false);
    }

    public async Task StartProcessesAsync(CancellationToken cancellation)
    {
        if (!File.Exists(setup.Binary))
        {
            throw new FileNotFoundException(
                $"There is no published binary at '{setup.Binary}'. Publish Lattice.Cli, or set its path with --lattice.",
                setup.Binary
            );
        }

        Directory.CreateDirectory(Path.Combine(folder, "etc/lattice"));
        if (setup.HasTls)
        {
            Tls.Create();
        }

        if (setup.IsArchived)
        {
            Directory.CreateDirectory(Archive);
            await File.WriteAllTextAsync(Archive + ".key", Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)), cancellation);
        }

        for (int node = 1; node <= setup.Nodes; node++)
        {
            await File.WriteAllTextAsync(ConfigurationFile(node), Configuration(node), cancellation).ConfigureAwait(false);
            if (setup.HasTokens && node == 1)
            {
                await File.WriteAllTextAsync(Secrets + ".secret", RandomNumberGenerator.GetHexString(64), cancellation);
                string token = await RunAsync(
                    ["token", "create", "operator", "--role", "admin", "--tokens-file", Secrets + ".json"],
                    cancellation
                );
                await File.WriteAllTextAsync(Secrets + ".token", token, cancellation);
            }

            StartNode(node);
        }
    }

    /// <summary>The ports on which the nodes connect to each other.</summary>
    public IEnumerable<int> SiloPorts => Enumerable.Range(1, setup.Nodes).Select(SiloPort);

    public IEnumerable<int> GatewayPorts => Enumerable.Range(1, setup.Nodes).Select(GatewayPort);

    public LocalProcesses Processes => _processes;

    public string Archive => Path.Combine(folder, "archive");

    private Certificates Tls => new(Path.Combine(folder, "tls"));

    private string Secrets => Path.Combine(folder, "security");

    /// <summary>Creates a token, and returns the <see cref="Address"/> for a client that has it.</summary>
    /// <param name="arguments">Its name and options, separated by spaces.</param>
    /// <param name="cancellation">Cancels the command.</param>
    public async Task<string> CreateTokenAsync(string arguments, CancellationToken cancellation) =>
        $"{Address}#{(await RunAsync(["token", "create", .. arguments.Split(' ')], cancellation)).Trim()}";

    public async Task<int> LeaderAsync(int silent, CancellationToken cancellation)
    {
        JsonElement status = await StatusAsync(cancellation).ConfigureAwait(false)
            ?? throw new InvalidOperationException("'lattice status' did not answer.");
        JsonElement groups = status.GetProperty("placement").GetProperty("groups");
        return groups.GetArrayLength() == 1
            ? groups[0].GetProperty("leader").GetInt32()
            : throw new InvalidOperationException("The cluster has several data groups, so no node leads all writes. Use --shards 1.");
    }

    public Task RestartAsync(int node, CancellationToken cancellation)
    {
        StartNode(node);
        return UntilHealthyAsync(cancellation);
    }

    public long ResidentBytes(int node)
    {
        Process process = _processes[node];
        process.Refresh();
        return process.WorkingSet64;
    }

    public Task KillAsync(int node) => _processes.KillAsync(node);

    public string DataFolder(int node) => Path.Combine(folder, $"var/lib/lattice/node-{node}");

    public string StateFolder(int node) => Path.Combine(DataFolder(node), "state");

    public string EtcdAddress(int node) => $"127.0.0.1:{_ports[(3 * setup.Nodes) + node - 1]}";

    public string HttpAddress(int node) => $"127.0.0.1:{_ports[(4 * setup.Nodes) + node - 1]}";

    public string MetricsAddress(int node) => $"127.0.0.1:{MetricsPort(node)}";

    /// <summary>Runs a command of the binary on this cluster, and returns its output.</summary>
    /// <exception cref="InvalidOperationException">The command failed; the message contains its output.</exception>
    public async Task<string> RunAsync(string[] arguments, CancellationToken cancellation)
    {
        using Process command = Command(arguments);
        Task<string> printed = command.StandardOutput.ReadToEndAsync(cancellation);
        string said = await command.StandardError.ReadToEndAsync(cancellation).ConfigureAwait(false);
        await command.WaitForExitAsync(cancellation).ConfigureAwait(false);
        return command.ExitCode == 0
            ? await printed
            : throw new InvalidOperationException($"'lattice {string.Join(' ', arguments)}' failed: {said}");
    }

    /// <summary>Starts a command of the binary on this cluster; the caller reads its output.</summary>
    public Process Command(params string[] arguments)
    {
        var start = new ProcessStartInfo(setup.Binary, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["LATTICE_ROOT"] = folder;
        return Process.Start(start) ?? throw new InvalidOperationException($"'{setup.Binary}' could not be started.");
    }

    public ValueTask DisposeAsync() => _processes.DisposeAsync();

    private int SiloPort(int node) => _ports[(3 * node) - 3];

    private int GatewayPort(int node) => _ports[(3 * node) - 2];

    private int MetricsPort(int node) => _ports[(3 * node) - 1];

    private string ConfigurationFile(int node) =>
        Path.Combine(folder, string.Create(CultureInfo.InvariantCulture, $"etc/lattice/node{node}.toml"));

    private string Configuration(int node)
    {
        var text = new StringBuilder();
        text.AppendLine("[cluster]")
            .AppendLine(CultureInfo.InvariantCulture, $"name = \"{_cluster}\"")
            .AppendLine(CultureInfo.InvariantCulture, $"shards = {setup.Shards}")
            .AppendLine(setup.Replicas > 0 ? $"replicas = {setup.Replicas}" : "");
        for (int peer = 1; peer <= setup.Nodes; peer++)
        {
            text.AppendLine("[[cluster.peers]]")
                .AppendLine(CultureInfo.InvariantCulture, $"id = {peer}")
                .AppendLine(CultureInfo.InvariantCulture, $"address = \"127.0.0.1:{SiloPort(peer)}\"")
                .AppendLine(CultureInfo.InvariantCulture, $"gateway = \"127.0.0.1:{GatewayPort(peer)}\"");
        }

        text.AppendLine(ServesEtcd ? $"[etcd]\naddress = \"{EtcdAddress(node)}\"\nquota_mb = 8192" : "");
        text.AppendLine(ServesHttp ? $"[http]\naddress = \"{HttpAddress(node)}\"" : "");
        text.AppendLine(setup.MemoryMb > 0 ? $"[performance]\nmemory_mb = {setup.MemoryMb}" : "");
        text.AppendLine(setup.IsArchived ? $"[archive]\ntarget = '{Archive}'\nkey_file = '{Archive}.key'" : "");
        text.AppendLine(setup.Source is { } source ? $"[standby]\nsource = '{source}'\nkey_file = '{source}.key'" : "");
        text.AppendLine(
            setup.HasTokens
                ? $"[security]\ntokens_file = '{Secrets}.json'\noperator_token_file = '{Secrets}.token'\n"
                    + $"cluster_secret_file = '{Secrets}.secret'"
                : ""
        );
        text.AppendLine(setup.HasTls ? $"tls_certificate = '{Tls.Certificate}'\ntls_key = '{Tls.Key}'\ntls_ca = '{Tls.Authority}'" : "");
        text.AppendLine("[storage]").AppendLine("sync_on_write = true");
        text.AppendLine("[verification]").AppendLine(CultureInfo.InvariantCulture, $"enabled = {(setup.Verify ? "true" : "false")}");
        return text.AppendLine("[metrics]")
            .AppendLine(CultureInfo.InvariantCulture, $"address = \"127.0.0.1:{MetricsPort(node)}\"")
            .ToString();
    }

    public void StartNode(int node)
    {
        var start = new ProcessStartInfo(
            setup.Binary,
            ["start", string.Create(CultureInfo.InvariantCulture, $"{node}"), ConfigurationFile(node)]
        );
        start.Environment["LATTICE_ROOT"] = folder;
        if (setup.Cores > 0)
        {
            start.Environment["DOTNET_PROCESSOR_COUNT"] = $"{setup.Cores:x}";
        }

        _processes.Start(node, start, "Publish Lattice.Cli, or set the path of the binary with --lattice.");
    }

    private async Task UntilHealthyAsync(CancellationToken cancellation) =>
        await Patience
            .UntilAsync(
                "A healthy cluster",
                async () =>
                    await StatusAsync(cancellation).ConfigureAwait(false) is { } status
                    && status.GetProperty("health").GetString() == "Healthy"
                        ? ""
                        : null,
                cancellation
            )
            .ConfigureAwait(false);

    /// <summary>The output of <c>lattice status --json</c>; null if there is none.</summary>
    public async Task<JsonElement?> StatusAsync(CancellationToken cancellation)
    {
        using Process command = Command("status", "--json");
        Task<string> errors = command.StandardError.ReadToEndAsync(cancellation);
        string text = await command.StandardOutput.ReadToEndAsync(cancellation).ConfigureAwait(false);
        await errors.ConfigureAwait(false);
        await command.WaitForExitAsync(cancellation).ConfigureAwait(false);
        return text.Length == 0 ? null : JsonElement.Parse(text);
    }
}
