using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.EndToEnd.Tests.Kubernetes;

namespace Lattice.EndToEnd.Tests;

/// <summary>The files for containers use the ports, folders and routes of the binary.</summary>
[Collection(OneNode.Shared)]
[Full(Part.Procedures)]
[Promise]
public sealed partial class ContainerTests(OneNode shared)
{
    private static readonly string Containerfile = Read("container/Containerfile");
    private static readonly string HealthCheck = Read("container/healthcheck.sh");

    [Fact]
    public void The_image_exposes_the_default_ports_and_keeps_the_data_folder()
    {
        Defaults defaults = Defaults.Of(shared.Cluster);
        string entrypoint = Read("container/entrypoint.sh");
        string health = HealthAddress().Match(entrypoint).Groups["port"].Value;

        Assert.Equal([defaults.Silo, defaults.Gateway, defaults.Metrics, health], Values("EXPOSE"));
        Assert.Equal([defaults.DataRoot], Values("VOLUME"));
        Assert.Contains($"/dev/tcp/127.0.0.1/$port", HealthCheck, StringComparison.Ordinal);
        Assert.Contains($"for port in {health} {defaults.Metrics};", HealthCheck, StringComparison.Ordinal);
        Assert.Contains($"config={defaults.Configuration}/node$node.toml", entrypoint, StringComparison.Ordinal);
    }

    [Fact]
    public void The_compose_file_describes_a_cluster_of_all_its_nodes()
    {
        Defaults defaults = Defaults.Of(shared.Cluster);
        JsonObject compose = ComposeFile.Read();
        JsonObject services = compose["services"]!.AsObject();
        string setUp = Words(services["setup"]!["entrypoint"]).Last();
        services.Remove("setup");
        string peers = string.Join(' ', services.Select((s, i) => $"{i + 1}={s.Key}:{defaults.Silo}"));

        Assert.Equal(3, services.Count);
        Assert.Equal(services.Select(s => s.Key).Prepend("credentials"), compose["volumes"]!.AsObject().Select(v => v.Key));
        Assert.All(services.Select((s, i) => (Node: i + 1, Name: s.Key, Is: s.Value!)), service =>
        {
            Assert.Equal(service.Name, Manifest.Word(service.Is["hostname"]));
            Assert.Equal($"{service.Node}", Manifest.Word(service.Is["environment"]!["LATTICE_NODE"]));
            Assert.Equal(peers, Manifest.Word(service.Is["environment"]!["LATTICE_PEERS"]));
            Assert.Equal([$"{service.Name}:{defaults.DataRoot}", "credentials:/run/credentials:ro"], Words(service.Is["volumes"]));
            Assert.Equal($"/run/credentials/setup/hosts/{service.Name}", Manifest.Word(service.Is["environment"]!["LATTICE_SECRETS"]));
            Assert.Contains($"--peer {service.Node}={service.Name}:{defaults.Silo}", setUp, StringComparison.Ordinal);
            Assert.EndsWith($":{defaults.Metrics}", Assert.Single(Words(service.Is["ports"])), StringComparison.Ordinal);
            Assert.Contains(Words(service.Is["tmpfs"]), folder => folder.Split(':')[0] == defaults.Configuration);
            Assert.Equal(Values("HEALTHCHECK.* CMD"), Words(service.Is["healthcheck"]!["test"]).Skip(1));
        });
    }

    [Fact]
    public void The_pods_use_the_default_ports()
    {
        Defaults defaults = Defaults.Of(shared.Cluster);

        Assert.Equal(
            (defaults.Silo, defaults.Gateway, defaults.Metrics),
            (Manifest.Ports["silo"], Manifest.Ports["gateway"], Manifest.Ports["metrics"])
        );
        Assert.Contains(defaults.DataRoot, Manifest.Container["volumeMounts"]!.AsArray().Select(m => Manifest.Word(m!["mountPath"])));
    }

    [Fact]
    public async Task A_node_answers_on_every_route_that_the_files_check()
    {
        using var http = new HttpClient();
        string[] routes =
        [
            HealthRoute().Match(HealthCheck).Groups["route"].Value,
            .. Manifest.All(Manifest.Container, "httpGet").Select(probe => Manifest.Word(probe["path"])),
        ];

        Assert.Equal(4, routes.Length);
        foreach (string route in routes)
        {
            using HttpResponseMessage answer = await http.GetAsync(new Uri($"http://{shared.Cluster.MetricsOf(1)}{route}"));
            Assert.Equal((route, HttpStatusCode.OK), (route, answer.StatusCode));
        }
    }

    private static string Read(string file) => File.ReadAllText(Path.Combine(Repository.Root, "deploy", file));

    /// <summary>The words after an instruction of the Containerfile, which may also be a JSON array.</summary>
    private static string[] Values(string instruction)
    {
        string line = Assert.Single(Containerfile.Split('\n'), l => Regex.IsMatch(l, $"^{instruction} ", RegexOptions.None, Timeout));
        string values = Regex.Replace(line, $"^{instruction} ", "", RegexOptions.None, Timeout);
        return values.StartsWith('[') ? JsonSerializer.Deserialize<string[]>(values)! : values.Split(' ');
    }

    private static IEnumerable<string> Words(JsonNode? list) => list!.AsArray().Select(Manifest.Word);

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    [GeneratedRegex(@"set_key metrics health_address 0\.0\.0\.0:(?<port>\d+)", RegexOptions.None, 5000)]
    private static partial Regex HealthAddress();

    [GeneratedRegex(@"GET (?<route>\S+) HTTP", RegexOptions.None, 5000)]
    private static partial Regex HealthRoute();

    /// <summary>What 'lattice config generate' gives the first node.</summary>
    private sealed record Defaults(string Silo, string Gateway, string Metrics, string DataRoot, string Configuration)
    {
        public static Defaults Of(TestCluster cluster)
        {
            string file = Path.Combine(cluster.Root, "default.toml");
            cluster.Run("config", "generate", "1", file, "--peer", "1=host:5001", "--insecure").AssertSucceeded();
            string shown = cluster.Run("config", "show", file).Output;
            File.Delete(file);
            string data = Value("data_dir");
            return new Defaults(
                PortOf(Value("address")),
                PortOf(Value("gateway")),
                PortOf(Value("address", "metrics")),
                Path.GetDirectoryName(data)!,
                "/etc/lattice"
            );

            string Value(string key, string section = "")
            {
                string part = shown[Math.Max(0, shown.IndexOf($"[{section}]", StringComparison.Ordinal))..];
                return
                    Regex.Match(part, $"(?m)^{key} = \"(?<value>.*)\"$", RegexOptions.None, Timeout).Groups["value"].Value
                        is { Length: > 0 } value
                    ? value.Replace(cluster.Root, "", StringComparison.Ordinal)
                    : throw new InvalidOperationException($"No {key} in:\n{shown}");
            }

            static string PortOf(string address) => address.Split(':')[^1];
        }
    }
}
