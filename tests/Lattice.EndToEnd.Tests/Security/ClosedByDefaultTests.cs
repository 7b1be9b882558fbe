using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.EndToEnd.Tests.Kubernetes;
using Lattice.EndToEnd.Tests.Manual;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.EndToEnd.Tests.Security;

/// <summary>Every shipped way to start a node, with all its ports on. <see cref="Strangers"/> get no record and change nothing.</summary>
[Full(Part.Procedures)]
public sealed class ClosedByDefaultTests
{
    private const string Secret = "card-4111-1111-1111-1";
    private const string OnLoopback = """'http.address="127.0.0.1:8101"' 'etcd.address="127.0.0.1:2379"' metrics.show_data=true""";
    private const string OnAllAddresses = """'http.address="0.0.0.0:8101"' 'etcd.address="0.0.0.0:2379"' metrics.show_data=true""";
    private const string ContainerSettings = "http.address = \"0.0.0.0:8101\"\netcd.address = \"0.0.0.0:2379\"\nmetrics.show_data = true";
    private const string AsContainerUser = "setpriv --reuid 990 --regid 990 --clear-groups env CACHE_DIRECTORY=";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    [Fact]
    public void An_insecure_node_serves_both_strangers_and_says_so()
    {
        using var machine = new NamespacedMachine();
        machine.Shell($"{Generate("10.0.1.11")} --insecure; edit /etc/lattice/node1.toml {OnAllAddresses}");
        using var node = new LongProcess(machine.Enter("lattice", "start", "1", "/etc/lattice/node1.toml"));
        StoreSecret(machine, () => node.Output);
        var strangers = new Strangers(machine);

        // This shows that the strangers of the other tests would find an open port.
        Assert.All([strangers.TryAsOtherUser(), strangers.TryFromOtherMachine()], answers =>
            Assert.Equal(3, answers.Split(Secret).Length - 1)
        );
        Assert.Equal("1", machine.Shell("lattice get stranger"));
        Assert.All(
            (string[])["lattice status", "lattice status 1", "lattice status --json", "curl http://127.0.0.1:9001/api/cluster"],
            status => Assert.Contains("The cluster is insecure", machine.Shell(status), StringComparison.Ordinal)
        );
    }

    [Fact]
    public void The_command_serves_only_its_user_at_a_loopback_address()
    {
        using var machine = new NamespacedMachine();
        machine.Shell($"{Generate("127.0.0.1")}; edit /etc/lattice/node1.toml {OnLoopback} 'metrics.address=\"0.0.0.0:9001\"'");
        using var node = new LongProcess(machine.Enter("lattice", "start", "1", "/etc/lattice/node1.toml"));

        AssertClosed(machine, () => node.Output);

        Assert.Equal("", machine.Shell("ETCDCTL_API=3 etcdctl get stranger"));
        ProcessResult refused = machine.Run("bash", "-c", $"{Strangers.AsOtherUser} lattice get secret --endpoints 127.0.0.1:30001");
        Assert.True(refused.ExitCode == 77 && refused.Errors.Contains("its own user", StringComparison.Ordinal), refused.ToString());
        foreach (string verb in (string[])["POST", "GET"])
        {
            // The message is a range request for the key 'a'.
            string headers = machine.Shell(
                $@"printf '\0\0\0\0\3\12\1a' | {Strangers.AsOtherUser} /usr/bin/curl --silent --http2-prior-knowledge --request {verb} "
                    + "--header 'content-type: application/grpc' --data-binary @- --dump-header - --output /dev/null "
                    + "http://127.0.0.1:2379/etcdserverpb.KV/Range"
            );
            Assert.Contains("grpc-status: 7", headers, StringComparison.Ordinal);
        }

        foreach (string open in (string[])["9001/metrics", "9001/health/ready", "8101/health/ready", "2379/health"])
        {
            machine.Shell($"{Strangers.AsOtherUser} /usr/bin/curl --fail --silent http://127.0.0.1:{open}");
        }

        foreach (string route in (string[])["9001/", "9001/api/cluster", "9001/metrics", "8101/v1/openapi.json", "2379/version"])
        {
            string answer = machine.Shell($"/usr/bin/curl --silent --header 'Host: foreign.example' http://127.0.0.1:{route}");
            Assert.Contains("does not know the host name", answer, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void The_command_neither_generates_nor_starts_a_reachable_node_without_tokens()
    {
        using var machine = new NamespacedMachine();
        ProcessResult generated = machine.Run("bash", "-c", Generate("10.0.1.11"));
        Assert.True(generated.ExitCode == 1 && generated.Errors.Contains("--insecure", StringComparison.Ordinal), generated.ToString());

        machine.Shell($"{Generate("10.0.1.11")} --insecure; edit /etc/lattice/node1.toml security.insecure=false");

        AssertRefusal(machine.Run("lattice", "config", "validate", "/etc/lattice/node1.toml"));
        AssertRefusal(machine.Run("lattice", "start", "1", "/etc/lattice/node1.toml"));
        Assert.Equal("", machine.Shell("ls /var/lib/lattice"));
    }

    [Fact]
    public void Another_user_gets_no_record_by_running_a_node_in_the_place_of_a_stopped_one()
    {
        using var machine = new NamespacedMachine();
        machine.Shell("for n in 1 2 3; do lattice config generate $n /etc/lattice/node$n.toml; done");
        using var first = new LongProcess(machine.Enter("lattice", "start", "1", "/etc/lattice/node1.toml"));
        using var second = new LongProcess(machine.Enter("lattice", "start", "2", "/etc/lattice/node2.toml"));
        using var third = new LongProcess(machine.Enter("lattice", "start", "3", "/etc/lattice/node3.toml"));
        StoreSecret(machine, () => first.Output);
        machine.Shell("lattice stop 3; install -d -o 65534 /var/guest");

        const string AsGuest = $"{Strangers.AsOtherUser} env LATTICE_ROOT=/var/guest CACHE_DIRECTORY=";
        machine.Shell($"{AsGuest} lattice config generate 3 /var/guest/node3.toml --insecure");
        using var guest = new LongProcess(machine.Enter("bash", "-c", $"exec {AsGuest} lattice start 3 /var/guest/node3.toml"));

        foreach (string connection in (string[])["a connection to the port of nodes", "an outgoing connection to a node"])
        {
            Eventually.Holds(
                () => first.Output + second.Output,
                log => log.Contains($"Access denied: {connection}", StringComparison.Ordinal),
                Timeout
            );
        }

        Assert.Contains("Node 3: ❌", machine.Run("lattice", "status").Output, StringComparison.Ordinal);
        Assert.Equal(1, machine.Run("grep", "-r", Secret, "/var/guest").ExitCode);
    }

    [Fact]
    public void The_development_cluster_serves_only_its_user()
    {
        using var machine = new NamespacedMachine();
        using var dev = new LongProcess(machine.Enter("lattice", "dev", "--nodes", "1"));

        AssertClosed(machine, () => dev.Output);
    }

    [Fact]
    public void The_installer_leads_to_a_secured_service()
    {
        using var machine = new SystemdMachine();
        machine.Shell(
            $"""
            lattice cert init /root/lattice-setup --peer 1=10.0.1.11:5001
            scp /root/lattice-setup/hosts/10.0.1.11/* root@10.0.1.11:/etc/lattice/
            edit /etc/lattice/node1.toml {OnAllAddresses}
            systemctl enable --now lattice@1
            """
        );

        AssertClosed(machine, () => machine.ServiceOf(1).Journal);
    }

    [Fact]
    public void The_image_does_not_start_without_credentials()
    {
        using NamespacedMachine machine = ContainerHost();

        AssertRefusal(ProcessResult.Of(Container(machine, [("LATTICE_NODE", "1"), ("LATTICE_PEERS", "1=10.0.1.11:5001")]), []));
    }

    [Fact]
    public void The_compose_file_creates_credentials_for_its_nodes()
    {
        using NamespacedMachine machine = ContainerHost();
        JsonNode services = ComposeFile.Read()["services"]!;
        JsonNode service = services["lattice-1"]!;
        string setUp = Manifest.Word(services["setup"]!["entrypoint"]!.AsArray()[^1]);
        string mounted = Manifest.Word(service["volumes"]!.AsArray()[^1]).Split(':')[1];

        // The service runs at each start of the project.
        machine.Shell($"for start in 1 2; do {AsContainerUser} sh -c '{setUp}'; done");
        machine.Shell($"mkdir -p {mounted}; mv /var/lib/lattice/setup {mounted}; echo 10.0.1.11 lattice-1 >>/etc/hosts");
        IEnumerable<(string, string)> variables = service["environment"]!.AsObject().Select(v => (v.Key, Manifest.Word(v.Value)));
        using var node = new LongProcess(Container(machine, [.. variables, ("LATTICE_PEERS", "1=lattice-1:5001")]));

        AssertClosed(machine, () => node.Output);
    }

    [Fact]
    public void A_pod_of_the_chart_is_closed_and_takes_tokens_of_other_machines_only_over_TLS()
    {
        using NamespacedMachine machine = ContainerHost();
        machine.Shell(Manifest.SetUp);
        machine.Shell(
            """
            echo 10.0.1.11 lattice-0.lattice >>/etc/hosts
            mkdir /run/secrets
            cp -r /var/secrets/lattice-access /run/secrets/lattice
            chown -R 990 /run/secrets/lattice
            """
        );
        using var node = new LongProcess(
            Container(machine, [("LATTICE_NODE", "lattice-0"), ("LATTICE_PEERS", "1=lattice-0.lattice:5001")])
        );

        AssertClosed(machine, () => node.Output);

        const string Curl = "/usr/bin/curl -s -o /dev/null -w '%{http_code}' --cacert /run/secrets/lattice/ca.crt";
        const string WithToken = $"{Curl} -u operator:$(cat /run/secrets/lattice/operator.token)";
        Assert.Equal("403", machine.Shell($"{Curl} http://lattice-0.lattice:9001/"));
        Assert.Equal("403", machine.Shell($"{WithToken} http://lattice-0.lattice:9001/api/cluster"));
        Assert.Equal("200", machine.Shell($"{WithToken} https://lattice-0.lattice:9001/api/cluster"));
        Assert.Equal("200", machine.Shell($"{WithToken} http://localhost:9001/api/cluster"));
        Assert.Equal("200", machine.Shell($"{Curl} http://10.0.1.11:9001/metrics"));
    }

    [Fact]
    public async Task An_embedded_node_and_a_silo_that_joins_it_serve_only_their_user()
    {
        using var folder = new TestFolder();
        (int siloPort, int gatewayPort, int httpPort) = (Ports.Free(), Ports.Free(), Ports.Free());
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.UseOrleans(silo =>
            silo.ConfigureEndpoints(IPAddress.Loopback, siloPort, gatewayPort)
                .AddLattice(options => (options.DataDirectory, options.Http.Address) = (folder.File("data"), $"127.0.0.1:{httpPort}"))
        );
        builder.Services.AddLatticeClient();
        using IHost host = builder.Build();
        await host.StartAsync();
        LatticeClient client = host.Services.GetRequiredService<LatticeClient>();
        await client.PutAsync("secret", Secret);
        using var log = new RecordedLog();
        (int joinedPort, int joinedGateway) = (Ports.Free(), Ports.Free());
        HostApplicationBuilder joining = Host.CreateEmptyApplicationBuilder(settings: null);
        joining.Logging.AddProvider(log);
        joining.UseOrleans(silo =>
            silo.ConfigureEndpoints(IPAddress.Loopback, joinedPort, joinedGateway)
                .JoinLattice(options => options.Peers.Add(1, $"127.0.0.1:{siloPort}"))
        );
        using IHost joined = joining.Build();
        await joined.StartAsync();

        // The node is in this process, so the stranger has this machine's network, and tries only the node's ports.
        using var tools = new TestFolder();
        File.Copy(LatticeBinary.Path, tools.File("lattice"));
        File.Copy(Path.Combine(Repository.Root, "tests/Lattice.EndToEnd.Tests/Security/stranger.sh"), tools.File("stranger.sh"));
        string addresses = string.Join(
            ' ',
            new[] { siloPort, gatewayPort, httpPort, joinedPort, joinedGateway }.Select(port => $"127.0.0.1:{port}")
        );
        string asStranger = $"{Strangers.AsOtherUser} env PATH={tools.Path}:/usr/bin TMPDIR=/tmp";
        ProcessResult answers = ProcessResult.OfTool("bash", "-c", $"chmod 755 {tools.Path}; cd /; {asStranger} stranger.sh {addresses}");

        Assert.Contains("its own user", answers.Output, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, answers.Output, StringComparison.Ordinal);
        Assert.Null(await client.GetAsync("stranger"));
        Assert.All(["the port of nodes", "the gateway"], port =>
            Assert.Contains(log.Entries, entry => entry.Contains($"Access denied: a connection to {port}", StringComparison.Ordinal))
        );
        await joined.StopAsync();
        await host.StopAsync();
    }

    private static string Generate(string host) => $"lattice config generate 1 /etc/lattice/node1.toml --peer 1={host}:5001";

    private static void AssertRefusal(ProcessResult result)
    {
        Assert.True(result.ExitCode == 1, result.ToString());
        Assert.Contains("'lattice cert init'", result.Errors, StringComparison.Ordinal);
        Assert.Contains("insecure = true", result.Errors, StringComparison.Ordinal);
    }

    private static NamespacedMachine ContainerHost()
    {
        var machine = new NamespacedMachine();
        machine.CopyIn(Path.Combine(Repository.Root, "deploy/container/entrypoint.sh"), "/usr/local/bin");
        machine.Shell("mount -t tmpfs tmpfs /run; install -d -o 990 -g 990 -m 750 /etc/lattice /var/lib/lattice");
        return machine;
    }

    private static ProcessStartInfo Container(TestMachine machine, (string Name, string Value)[] variables)
    {
        ProcessStartInfo start = machine.Enter("bash", "-c", $"exec {AsContainerUser} entrypoint.sh");
        start.Environment["LATTICE_SETTINGS"] = ContainerSettings;
        Array.ForEach(variables, variable => start.Environment[variable.Name] = variable.Value);
        return start;
    }

    private static void StoreSecret(TestMachine machine, Func<string> log)
    {
        Eventually.Holds(() => machine.Run("lattice", "put", "secret", Secret), put => put.ExitCode == 0, Timeout, log);

        // A node opens this port last.
        Eventually.Holds(() => machine.Run("curl", "http://localhost:9001/health/ready"), ready => ready.ExitCode == 0, Timeout, log);
    }

    private static void AssertClosed(TestMachine machine, Func<string> log)
    {
        StoreSecret(machine, log);
        var strangers = new Strangers(machine);

        string answers = strangers.TryAsOtherUser() + strangers.TryFromOtherMachine();

        Assert.Matches(@"Tried \S+:5001\s", answers);
        Assert.Matches(@"Tried \S+:30001\s", answers);
        Assert.DoesNotContain(Secret, answers, StringComparison.Ordinal);
        Assert.DoesNotContain(Convert.ToBase64String(System.Text.Encoding.ASCII.GetBytes(Secret)), answers, StringComparison.Ordinal);

        // Any answer of etcd's API has a header, and the status has the list of nodes.
        Assert.DoesNotContain("\"header\"", answers, StringComparison.Ordinal);
        Assert.DoesNotContain("\"nodes\"", answers, StringComparison.Ordinal);
        Assert.Equal($"secret\t{Secret}", machine.Shell("lattice scan"));
    }
}
