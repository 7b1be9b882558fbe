using System.Globalization;
using System.Net;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>
/// The cluster that the operations manual assumes: nodes 1 to 3 as systemd units, with tokens and TLS. Clients generate a light load and
/// record the acknowledged writes. The manual's procedures run on it literally.
/// </summary>
internal sealed class ManualCluster : IAsyncDisposable
{
    /// <summary>The folder of <c>lattice cert init</c>.</summary>
    public const string Setup = "/root/lattice-setup";

    private const int MaxNodes = 4;
    private const int Writers = 2;
    private const int GatewayPort = 30_001;
    private const string Generate = "lattice config generate $n /etc/lattice/node$n.toml";

    // Longest accepted pause for clients during a planned procedure.
    private static readonly TimeSpan LongestPlannedPause = TimeSpan.FromSeconds(2);

    private readonly List<MachinePortForwarder> _gates;
    private readonly ITestOutputHelper _output;
    private readonly TestStore _store;
    private readonly TimeSpan _pace;
    private readonly List<(WriteLoad Writes, ReadLoad Reads)> _loads = [];

    private ManualCluster(
        ITestOutputHelper output,
        SystemdMachine machine,
        List<MachinePortForwarder> gates,
        TestStore store,
        TimeSpan pace
    )
    {
        _output = output;
        _gates = gates;
        _store = store;
        _pace = pace;
        Machine = machine;
    }

    public SystemdMachine Machine { get; }

    /// <summary>The current load.</summary>
    private (WriteLoad Writes, ReadLoad Reads) Load => _loads[^1];

    public static Task<ManualCluster> StartAsync(ITestOutputHelper output, params string[] settings) =>
        StartAsync(output, apart: 0, pace: default, settings);

    /// <summary>
    /// Starts the cluster and a load with pauses. One node may have its own network: <see cref="SystemdMachine.Cut"/>.
    /// </summary>
    public static Task<ManualCluster> StartAsync(ITestOutputHelper output, int apart, TimeSpan pace, params string[] settings)
    {
        var machine = new SystemdMachine(apart);

        // The nodes share the machine's /etc/lattice, and only node 1 has the port 9001 of the manual.
        machine.Shell(
            $$"""
            lattice cert init {{Setup}} {{PeersOf(machine.AddressOf)}}
            for n in 1 2 3; do
                scp {{Setup}}/hosts/$NETWORK$n/* root@node$n:/etc/lattice/
                edit /etc/lattice/node$n.toml "metrics.address=\"$NETWORK$n:900$n\"" {{string.Join(' ', settings)}}
            done
            lattice cert client {{Setup}} load
            lattice token create load --role write --tokens-file /etc/lattice/tokens.json >load.token
            """
        );
        return RunAsync(output, machine, pace, client =>
        {
            string files = machine.PathOf($"{Setup}/clients/load");
            client.Tls = new LatticeTls($"{files}/tls.crt", $"{files}/tls.key", $"{files}/ca.crt");
            client.Token = File.ReadAllText(machine.PathOf("/var/operator/load.token")).Trim();
        });
    }

    /// <summary>Starts the cluster without tokens and TLS, for clients that have none.</summary>
    public static Task<ManualCluster> StartInsecureAsync(ITestOutputHelper output, int apart, TimeSpan pace)
    {
        var machine = new SystemdMachine(apart);
        machine.Shell($"for n in 1 2 3; do {Generate} {PeersOf(machine.AddressOf)} --insecure; done");
        return RunAsync(output, machine, pace);
    }

    /// <summary>Starts a former release without tokens, on <see cref="SystemdMachine.SeparateHosts"/> that others can reach.</summary>
    public static Task<ManualCluster> StartFormerAsync(ITestOutputHelper output, string binary)
    {
        var machine = new SystemdMachine();
        machine.SeparateHosts();
        machine.CopyIn(binary, "/usr/local/bin/lattice");

        // The test's clients have a way to the loopback addresses only.
        machine.Shell(
            $$"""
            for n in 1 2 3; do
                on node$n {{Generate}} {{PeersOf(node => IPAddress.Parse($"10.0.1.1{node}"))}}
                sed -i "/^gateway = /s/10.0.1.1/$NETWORK/" /var/hosts/node$n/node$n.toml
            done
            cp /var/hosts/node1/node1.toml /etc/lattice
            """
        );
        return RunAsync(output, machine, pace: default);
    }

    /// <summary>Runs a planned procedure of the manual; clients must hardly notice it.</summary>
    /// <param name="procedure">Its name.</param>
    /// <param name="mayFail">Commands that may find nothing or be refused.</param>
    /// <returns>Its output.</returns>
    public string FollowAsPlanned(string procedure, params string[] mayFail)
    {
        string printed = Follow(procedure, mayFail);
        AssertHardlyNoticed(procedure);
        return printed;
    }

    /// <summary>Runs a procedure of the manual and reports the longest pause for clients.</summary>
    /// <param name="procedure">Its name.</param>
    /// <param name="mayFail">Commands that may find nothing or be refused.</param>
    /// <returns>Its output.</returns>
    public string Follow(string procedure, params string[] mayFail)
    {
        ResetPauses();
        string printed = Run(procedure, mayFail);
        ReportPauses(procedure);
        return printed;
    }

    /// <summary>Runs a procedure of the manual without any load.</summary>
    public string FollowWithoutClients(string procedure, params string[] mayFail) => Run(procedure, mayFail);

    public void ResetPauses()
    {
        Load.Writes.ResetGap();
        Load.Reads.ResetGap();
    }

    public void WaitForWrites(int count) => Load.Writes.WaitForMore(count);

    /// <summary>Reports the longest pause for clients since <see cref="ResetPauses"/>.</summary>
    public void ReportPauses(string during)
    {
        Load.Writes.WaitForMore(20);
        _output.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{during}: longest pause of writes {Load.Writes.LongestGap.TotalMilliseconds:0} ms, "
                    + $"of reads {Load.Reads.LongestGap.TotalMilliseconds:0} ms"
            )
        );
    }

    /// <summary>Checks that clients waited no longer than a planned procedure may take since <see cref="ResetPauses"/>.</summary>
    public void AssertHardlyNoticed(string during)
    {
        TimeSpan longest = Load.Writes.LongestGap > Load.Reads.LongestGap ? Load.Writes.LongestGap : Load.Reads.LongestGap;
        Assert.True(longest <= LongestPlannedPause, $"{during}: clients had to wait {longest.TotalMilliseconds:0} ms\n{Journals()}");
    }

    /// <summary>Runs a shell command that must succeed.</summary>
    public string Shell(string line)
    {
        ProcessResult result = Machine.Run("bash", "-c", line);
        Assert.True(result.ExitCode == 0, $"{line}: {result}\n{Journals()}");
        return result.Output;
    }

    public void WaitUntilHealthy(string contains = "Healthy") =>
        Eventually.Holds(
            () => Machine.Run("lattice", "status"),
            r => r.Output.Contains("Healthy", StringComparison.Ordinal) && r.Output.Contains(contains, StringComparison.Ordinal),
            TimeSpan.FromSeconds(60),
            Journals,
            TimeSpan.FromMilliseconds(500)
        );

    /// <summary>Starts a new load; the writes of earlier ones are still checked at the end.</summary>
    public void StartLoad()
    {
        var writes = new WriteLoad(
            _store,
            Writers,
            _loads.Count == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"{_loads.Count}/"),
            _pace
        );
        _loads.Add((writes, new ReadLoad(_store, writes, Writers, _pace)));
        Load.Writes.Start();
        Load.Reads.Start();
        Load.Writes.WaitForMore(100);
    }

    /// <summary>Stops the load and checks all acknowledged writes.</summary>
    public async Task VerifyAsync()
    {
        await StopLoadAsync();
        await VerifyAcknowledgedAsync();
    }

    public async Task StopLoadAsync()
    {
        await Load.Writes.StopAsync();
        await Load.Reads.StopAsync();
    }

    public async Task VerifyAcknowledgedAsync()
    {
        foreach ((WriteLoad writes, _) in _loads)
        {
            await writes.VerifyAsync(_store);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach ((WriteLoad writes, ReadLoad reads) in _loads)
        {
            await writes.DisposeAsync();
            await reads.DisposeAsync();
        }

        await _store.DisposeAsync();
        _gates.ForEach(g => g.Dispose());
        Machine.Dispose();
    }

    private static string PeersOf(Func<int, IPAddress> addressOf) =>
        string.Join(' ', Enumerable.Range(1, 3).Select(node => $"--peer {node}={addressOf(node)}:5001"));

    private static async Task<ManualCluster> RunAsync(
        ITestOutputHelper output,
        SystemdMachine machine,
        TimeSpan pace,
        Action<LatticeClientOptions>? authenticate = null
    )
    {
        machine.Shell("cp /usr/local/bin/lattice lattice; cp lattice lattice-v2.0");
        foreach (string script in (string[])["rolling-restart.sh", "run-integration-tests.sh"])
        {
            File.Copy(Path.Combine(Repository.Root, "deploy/scripts", script), machine.PathOf($"/var/operator/{script}"));
        }

        machine.Shell("for node in 1 2 3; do systemctl start lattice@$node & done; wait");
        List<MachinePortForwarder> gates =
        [
            .. Enumerable
                .Range(1, MaxNodes)
                .Select(n => new MachinePortForwarder(machine, n, new IPEndPoint(machine.AddressOf(n), GatewayPort))),
        ];
        TestStore store = await TestStore.ConnectAsync("lattice", gates.Select(g => g.Address), authenticate);
        var cluster = new ManualCluster(output, machine, gates, store, pace);
        cluster.WaitUntilHealthy();
        cluster.StartLoad();
        return cluster;
    }

    private string Run(string procedure, string[] mayFail)
    {
        string text = File.ReadAllText(Path.Combine(Repository.Root, "tests/Lattice.EndToEnd.Tests/Manual/Procedures", procedure + ".sh"));
        string failures = $"/var/operator/{procedure}.failures";
        File.Delete(Machine.PathOf(failures));
        File.WriteAllText(Machine.PathOf("var/operator/procedure.sh"), $"trap 'echo \"$? $BASH_COMMAND\" >> {failures}' ERR\n{text}");
        ProcessResult result = Machine.Run("bash", "procedure.sh");
        _output.WriteLine(result.ToString());
        string[] failed = File.Exists(Machine.PathOf(failures)) ? File.ReadAllLines(Machine.PathOf(failures)) : [];
        Assert.True(
            Array.TrueForAll(failed, f => Array.Exists(mayFail, f.Contains)),
            $"{string.Join('\n', failed)}\n{result}\n{Journals()}"
        );
        return result.Output;
    }

    private string Journals() =>
        string.Join(
            '\n',
            Enumerable
                .Range(1, 3)
                .Select(n => $"--- lattice@{n}\n{string.Join('\n', Machine.ServiceOf(n).Journal.TrimEnd().Split('\n').TakeLast(40))}")
        );
}
