using System.Diagnostics;
using System.Text.Json.Nodes;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.EndToEnd.Tests.Manual;

namespace Lattice.EndToEnd.Tests.Kubernetes;

/// <summary>
/// The checks of the manifest that need no Kubernetes: its names resolve, ports are restricted, and a pod's configuration is
/// valid.
/// </summary>
[Full(Part.Procedures)]
[Promise]
public sealed class ManifestTests
{
    // Replaces 'lattice' in the entrypoint: prints the configuration instead of starting the node.
    private const string InsteadOfTheNode = """
        #!/bin/bash
        [[ $1 == start ]] || exec /usr/local/bin/lattice "$@"
        /usr/local/bin/lattice config validate "$3" && /usr/local/bin/lattice config show "$3"
        """;

    [Fact]
    public void Every_name_in_the_manifest_refers_to_an_existing_object()
    {
        string labels = $"{Manifest.StatefulSet["template"]!["metadata"]!["labels"]}";
        Assert.Equal(labels, $"{Manifest.Spec("Service")["selector"]}");
        Assert.All(
            [
                Manifest.StatefulSet["selector"],
                Manifest.Spec("PodDisruptionBudget")["selector"],
                Manifest.Spec("NetworkPolicy")["podSelector"],
                .. Manifest.All(Manifest.Pod["affinity"], "labelSelector"),
            ],
            selector => Assert.Equal(labels, $"{selector!["matchLabels"]}")
        );
        Assert.Equal(Manifest.NameOf("Service"), Manifest.Word(Manifest.StatefulSet["serviceName"]));

        JsonArray volumes = Manifest.Pod["volumes"]!.AsArray();
        Assert.Equal(
            volumes
                .Select(v => Manifest.Word(v!["name"]))
                .Concat(Manifest.StatefulSet["volumeClaimTemplates"]!.AsArray().Select(c => Manifest.Word(c!["metadata"]!["name"])))
                .Order(StringComparer.Ordinal),
            Manifest.Container["volumeMounts"]!.AsArray().Select(m => Manifest.Word(m!["name"])).Order(StringComparer.Ordinal)
        );
        IEnumerable<string> secrets =
        [
            .. Manifest.All(Manifest.Pod, "secretName").Select(Manifest.Word),
            .. Manifest.All(Manifest.Pod, "secretKeyRef").Select(s => Manifest.Word(s["name"])),
        ];
        Assert.All(secrets, secret =>
            Assert.Contains($"kubectl create secret generic {secret} ", Manifest.SetUp, StringComparison.Ordinal)
        );

        Assert.All(Manifest.Spec("Service")["ports"]!.AsArray(), p =>
            Assert.Equal(Manifest.Ports[Manifest.Word(p!["name"])], Manifest.Word(p["port"]))
        );
        Assert.Contains(
            Manifest.Word(Manifest.StatefulSet["template"]!["metadata"]!["annotations"]!["prometheus.io/port"]),
            Manifest.Ports.Values
        );
        JsonNode[] probes = [.. Manifest.All(Manifest.Container, "httpGet")];
        Assert.Equal(3, probes.Length);
        Assert.All(probes, probe => Assert.Equal("health", Manifest.Word(probe["port"])));
        Assert.All(probes, probe => Assert.Contains(Manifest.Word(probe["path"]), (string[])["/health/live", "/health/ready"]));

        string name = $"{Manifest.NameOf("StatefulSet")}-";
        string at = $".{Manifest.NameOf("Service")}:{Manifest.Ports["silo"]}";
        int replicas = int.Parse(Manifest.Word(Manifest.StatefulSet["replicas"]), System.Globalization.CultureInfo.InvariantCulture);
        Assert.Equal(
            string.Join(' ', Enumerable.Range(0, replicas).Select(pod => $"{pod + 1}={name}{pod}{at}")),
            Environment("LATTICE_PEERS")
        );
    }

    [Fact]
    public void Every_port_has_a_rule_that_restricts_its_clients()
    {
        JsonNode policy = Manifest.Spec("NetworkPolicy");
        Assert.Equal("Ingress", Manifest.Word(Assert.Single(policy["policyTypes"]!.AsArray())));
        JsonArray rules = policy["ingress"]!.AsArray();
        Assert.Equal(
            Manifest.Ports.Values.Order(StringComparer.Ordinal),
            Manifest.All(rules, "port").Select(Manifest.Word).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)
        );

        // Only the health port is open to all, because no rule can select the kubelet, which is not a pod.
        JsonNode open = Assert.Single(rules, rule => rule!["from"] is null)!;
        Assert.Equal([Manifest.Ports["health"]], Manifest.All(open, "port").Select(Manifest.Word));
    }

    [Fact]
    public void No_container_runs_as_root()
    {
        JsonNode pod = Manifest.Pod["securityContext"]!;
        JsonNode container = Manifest.Container["securityContext"]!;
        Assert.Equal(("true", "990"), (Manifest.Word(pod["runAsNonRoot"]), Manifest.Word(pod["runAsUser"])));
        Assert.Equal(
            ("false", "true", "ALL"),
            (
                Manifest.Word(container["allowPrivilegeEscalation"]),
                Manifest.Word(container["readOnlyRootFilesystem"]),
                Manifest.Word(Assert.Single(container["capabilities"]!["drop"]!.AsArray()))
            )
        );
    }

    [Fact]
    public void A_pods_configuration_is_valid_requires_tokens_and_uses_the_ports_of_the_manifest()
    {
        using var machine = new NamespacedMachine();
        File.WriteAllText(machine.PathOf("/var/operator/lattice"), InsteadOfTheNode + "\n");
        File.Copy(Path.Combine(Repository.Root, "deploy/container/entrypoint.sh"), machine.PathOf("/var/operator/entrypoint.sh"));
        File.AppendAllText(
            machine.PathOf("/etc/hosts"),
            string.Concat(Enumerable.Range(0, 3).Select(pod => $"10.0.1.1{pod + 1} lattice-{pod}.lattice\n"))
        );
        machine.Run("bash", "-ec", Manifest.SetUp).AssertSucceeded();

        // The layout of the kubelet: /etc/lattice is writable for all, secrets are readable for the pod's group.
        string secrets = Manifest.Word(
            Manifest.Container["volumeMounts"]!.AsArray().Single(m => Manifest.Word(m!["name"]) == "access")!["mountPath"]
        );
        string secret = Manifest.Word(
            Manifest.Pod["volumes"]!.AsArray().Single(v => Manifest.Word(v!["name"]) == "access")!["secret"]!["secretName"]
        );
        machine
            .Run(
                "bash",
                "-ec",
                $"chmod 777 /etc/lattice; chmod +x lattice; mount -t tmpfs tmpfs /run; mkdir -p {secrets}; "
                    + $"cp /var/secrets/{secret}/* {secrets}; chown -R 0:990 {secrets}; chmod 440 {secrets}/*"
            )
            .AssertSucceeded();
        ProcessStartInfo start = machine.Enter(
            "unshare",
            "--uts",
            "bash",
            "-c",
            "hostname lattice-1; PATH=/var/operator:$PATH exec setpriv --reuid 990 --regid 990 --clear-groups ./entrypoint.sh"
        );
        foreach (JsonNode? variable in Manifest.Container["env"]!.AsArray())
        {
            // The zone comes from a label of the pod.
            start.Environment[Manifest.Word(variable!["name"])] = variable["valueFrom"] is null
                ? Manifest.Word(variable["value"])
                : "north";
        }

        ProcessResult result = ProcessResult.Of(start, []);
        result.AssertSucceeded();

        // The manifest leaves TLS to the operator. Nothing else is worth a warning.
        Assert.All(result.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries), line =>
            Assert.Contains("unencrypted", line, StringComparison.Ordinal)
        );
        Assert.All(
            (string[])
                [
                    "node2.toml: valid",
                    "zone = \"north\"",
                    $"tokens_file = \"{secrets}/tokens.json\"",
                    $"cluster_secret_file = \"{secrets}/cluster.secret\"",
                    $"address = \"0.0.0.0:{Manifest.Ports["metrics"]}\"",
                    $"health_address = \"0.0.0.0:{Manifest.Ports["health"]}\"",
                    $":{Manifest.Ports["gateway"]}\"",
                    "provider = \"lattice\"",
                ],
            part => Assert.Contains(part, result.Output, StringComparison.Ordinal)
        );
    }

    private static string Environment(string name) =>
        Manifest.Word(Manifest.Container["env"]!.AsArray().Single(v => Manifest.Word(v!["name"]) == name)!["value"]);
}
