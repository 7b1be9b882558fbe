using System.Text.Json.Nodes;
using Lattice.EndToEnd.Tests.Etcd;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Kubernetes;

/// <summary>The chart with the real Helm and a real API server. <see cref="PodTests"/> run its containers.</summary>
[Full(Part.Kubernetes)]
public sealed class ChartTests
{
    private const string AllOptions =
        "--set nodes=5,etcd.enabled=true,http.enabled=true,secrets.tls=certificate,placement.zones=required,"
        + "placement.nodeSelector.disk=fast,"
        + "archive.target=s3://bucket/lattice,standby.source=s3://other/lattice,serviceAccountName=archiver,onDivergence=rebuild,"
        + "placement.tolerations[0].operator=Exists,imagePullSecrets[0].name=registry,storage.className=fast,settings.cluster.replicas=3,"
        + "podLabels.team=shop,podAnnotations.owner=shop,imagePullPolicy=Always,podSecurityContext.fsGroupChangePolicy=OnRootMismatch,"
        + "env[0].name=TZ,env[0].value=UTC,prometheus.serviceMonitor=true,prometheus.rules=true,prometheus.labels.release=main";

    // Without the schemas of the Prometheus Operator.
    private const string OperatorTypes = """
        for kind in ServiceMonitor PrometheusRule; do
            kubectl create -f - <<END
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: { name: ${kind,,}s.monitoring.coreos.com }
        spec:
          group: monitoring.coreos.com
          names: { kind: $kind, plural: ${kind,,}s }
          scope: Namespaced
          versions:
            - name: v1
              served: true
              storage: true
              schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
        END
        done
        until kubectl get servicemonitors,prometheusrules; do ((SECONDS < 60)); sleep 0.2; done
        """;

    [Fact]
    public void The_manifest_is_the_chart_with_its_default_values()
    {
        Chart.Helm("lint", "--strict", Chart.Folder).AssertSucceeded();
        ProcessResult made = ProcessResult.OfTool("env", $"PATH={Chart.Programs}:/usr/bin:/bin", $"{Chart.Folder}/../manifest.sh");

        made.AssertSucceeded();
        Assert.Equal(File.ReadAllText(Path.Combine(Repository.Root, "deploy/kubernetes/lattice.yaml")), made.Output);
    }

    [Fact]
    public void The_chart_has_the_version_of_the_binary()
    {
        string version = ProcessResult.OfTool(LatticeBinary.Path, "--version").Output.Split(['+', '\n'])[0].Split(' ')[^1];

        string[] fields = Chart.Helm("show", "chart", Chart.Folder).Output.Split('\n');

        Assert.Contains($"version: {version}", fields);
        Assert.Contains($"appVersion: {version}", fields);
    }

    [Theory]
    [InlineData("replicas=5", "replicas")]
    [InlineData("nodes=0", "nodes")]
    [InlineData("placement.zones=3", "zones")]
    [InlineData("settings.log_level=debug", "log_level")]
    [InlineData("prometheus.serviceMonitor=true,settings.security.http=tls", "without TLS")]
    public void A_wrong_value_is_rejected_and_named(string values, string named)
    {
        ProcessResult result = Chart.Helm("template", "lattice", Chart.Folder, "--set", values);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(named, result.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public void An_empty_list_of_clients_is_rejected_because_it_would_admit_all()
    {
        ProcessResult result = Chart.Helm("template", "lattice", Chart.Folder, "--set-json", "networkPolicy.clients=[]");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("clients", result.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("clients", "[{ port: 30001 }]")]
    [InlineData("monitoring", "[{ port: 9001 }]")]
    public void Peers_that_are_removed_with_null_get_no_rule(string peers, string rule)
    {
        string[] render = ["template", "lattice", Chart.Folder, "--show-only", "templates/network-policy.yaml"];
        ProcessResult removed = Chart.Helm([.. render, "--set", $"networkPolicy.{peers}=null"]);

        removed.AssertSucceeded();
        Assert.Contains(rule, Chart.Helm(render).Output, StringComparison.Ordinal);
        Assert.DoesNotContain(rule, removed.Output, StringComparison.Ordinal);
    }

    [Fact]
    public void The_nightly_job_of_a_standby_knows_the_archive_of_the_other_site()
    {
        const string Sites = "archive.target=s3://west/lattice,standby.source=s3://east/lattice";

        ProcessResult job = Chart.Helm("template", "lattice", Chart.Folder, "--show-only", "templates/archive-verify.yaml", "--set", Sites);

        Assert.Matches(@"- --standby-source\s+- ""s3://east/lattice""", job.Output);
    }

    [Fact]
    public void An_API_server_accepts_all_options_and_the_change_from_the_released_manifest()
    {
        using var nodes = new EtcdNodes();
        nodes.Cluster.WaitUntilHealthy();
        using var server = new ApiServer(nodes);
        Eventually.Holds(() => server.Run("kubectl get namespace default"), run => run.ExitCode == 0, 3 * EtcdNodes.Deadline);
        string Run(string script)
        {
            ProcessResult result = server.Run(script);
            result.AssertSucceeded();
            return result.Output;
        }

        // The selector and the claims of a StatefulSet cannot change.
        Run("git show a1c6c58:deploy/kubernetes/lattice.yaml | kubectl apply -f -");
        const string Identity = "kubectl get statefulset lattice -o jsonpath={.metadata.uid}";
        string released = Run(Identity);
        Run("kubectl apply --validate=strict -f deploy/kubernetes/lattice.yaml");
        Run("helm install lattice deploy/helm/lattice --take-ownership --server-side=false --set image=other");
        Run(MarkdownPage.CodeBelow("docs/kubernetes.md", "## Upgrade")[0]);
        Run("helm rollback lattice");
        Assert.Equal(released, Run(Identity));
        Assert.Equal("other other", Run("kubectl get statefulset lattice -o jsonpath={..image}"));

        Run(OperatorTypes);
        Run("kubectl create namespace strict; kubectl label namespace strict pod-security.kubernetes.io/enforce=restricted");
        Run($"kubectl -n strict create serviceaccount archiver; helm -n strict install state deploy/helm/lattice {AllOptions}");
        JsonNode pod = JsonNode.Parse(Run("kubectl -n strict get statefulset state -o jsonpath={.spec.template}"))!;
        (pod["apiVersion"], pod["kind"], pod["metadata"]!["name"]) = ("v1", "Pod", "state-0");
        pod["spec"]!["volumes"]!.AsArray().Add(JsonNode.Parse("""{"name":"data","persistentVolumeClaim":{"claimName":"data-state-0"}}"""));
        Run($"kubectl -n strict create -f - <<'END'\n{pod}\nEND");
        JsonNode job = JsonNode.Parse(Run("kubectl -n strict get cronjob state-verify -o jsonpath={.spec.jobTemplate.spec.template}"))!;
        Assert.Equal("shop", (string?)job["metadata"]!["labels"]!["team"]);
        (job["apiVersion"], job["kind"], job["metadata"]!["name"]) = ("v1", "Pod", "state-verify");
        Run($"kubectl -n strict create -f - <<'END'\n{job}\nEND");
        Run("kubectl -n strict get prometheusrule -l release=main -o 'jsonpath={.items[0].spec}' | promtool check rules /dev/stdin");
        Assert.Equal(
            File.ReadLines(Path.Combine(Repository.Root, "deploy/prometheus/prometheus-alerts.yml"))
                .Where(line => line.Contains("- alert: ", StringComparison.Ordinal))
                .Select(line => line.Split(' ')[^1]),
            Run("kubectl -n strict get prometheusrule state -o jsonpath={..alert}").Split(' ')
        );

        const string Resize = "helm -n strict upgrade state deploy/helm/lattice --reset-then-reuse-values --set nodes=";
        Assert.Contains("could lose its majority", server.Run($"{Resize}3").Errors, StringComparison.Ordinal);
        Run($"{Resize}4");

        // The pods could not take TLS one by one.
        const string AddTls = "helm upgrade lattice deploy/helm/lattice --reset-then-reuse-values --set secrets.tls=certificate";
        Assert.Contains("replaced together", server.Run(AddTls).Errors, StringComparison.Ordinal);
        Run($"kubectl delete statefulset lattice; {AddTls}");

        // A subchart of version 0.4.0 keeps its selector, and a new one gets a selector that its parent's pods do not have.
        Run(
            """
            parent=$(mktemp -d)
            mkdir $parent/charts
            printf 'apiVersion: v2\nname: shop\nversion: 1.0.0\n' >$parent/Chart.yaml
            released=$(mktemp -d)
            git archive 4310e46b deploy | tar -x -C $released
            cp -rL $released/deploy/helm/lattice $parent/charts
            helm install former $parent
            rm -r $parent/charts/lattice $released
            cp -rL deploy/helm/lattice $parent/charts
            helm upgrade former $parent
            helm install shop $parent --set lattice.fullnameOverride=state,lattice.priorityClassName=high
            helm install without $parent --set lattice.enabled=false
            rm -r $parent
            """
        );
        const string Selector = "-o jsonpath={.spec.selector.matchLabels}";
        Assert.Equal("""{"app":"former"}""", Run($"kubectl get statefulset former {Selector}"));
        Assert.Equal(
            """{"app.kubernetes.io/instance":"state","app.kubernetes.io/name":"lattice"}""",
            Run($"kubectl get statefulset state {Selector}")
        );
        Assert.Equal("former lattice state", Run("kubectl get statefulsets -o jsonpath={.items[*].metadata.name}"));
    }
}
