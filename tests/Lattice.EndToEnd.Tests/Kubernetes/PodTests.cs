using Lattice.EndToEnd.Tests.Harness;
using Lattice.EndToEnd.Tests.Manual;

namespace Lattice.EndToEnd.Tests.Kubernetes;

/// <summary>The commands of <c>docs/kubernetes.md</c> on real nodes. <c>Shims/kubectl</c> runs the chart's containers.</summary>
[Full(Part.Kubernetes)]
public sealed class PodTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);

    private readonly NamespacedMachine _machine = new();

    public PodTests()
    {
        string shims = Path.Combine(Repository.Root, "tests/Lattice.EndToEnd.Tests/Kubernetes/Shims");
        _machine.CopyIn(shims, "/var/operator/shims");
        _machine.CopyIn(Path.Combine(Repository.Root, "deploy"), "/var/operator/deploy");
        _machine.CopyIn(Path.Combine(Repository.Root, "deploy/container/entrypoint.sh"), "/usr/local/bin");
        _machine.CopyIn(Path.Combine(Chart.Programs, "helm"), "/usr/local/bin");
        File.AppendAllLines(_machine.PathOf("/etc/hosts"), Enumerable.Range(0, 4).Select(k => $"10.0.2.1{k} lattice-{k}.lattice"));
        Run("mkdir -p /var/pods/configmap /var/secrets; ip link add pods up type bridge; ip address add 10.0.2.1/24 dev pods");
    }

    [Fact]
    public void A_diverged_node_is_cleared_and_all_nodes_are_restored()
    {
        Install("settings.verification.allow_drills=true");
        Lattice("put key before");
        Follow("## Back up");

        Lattice("admin drill 2 memory");
        Eventually.Holds(
            () => Try("kubectl exec lattice-0 -- lattice put key after; cat /var/pods/lattice-1.log").Output,
            log => log.Split("ended with exit code 65").Length > 2,
            Timeout
        );
        Follow("## Clear a divergence");
        WaitForHealthy(nodes: 3);
        Assert.Equal("after", Lattice("get key"));

        Follow("## Restore");
        WaitForHealthy(nodes: 3);
        Assert.Equal("before", Lattice("get key"));
    }

    [Fact]
    public void A_node_is_added_and_removed_while_etcd_and_TLS_are_on()
    {
        Install("etcd.enabled=true,http.enabled=true");
        const string Etcdctl =
            "cd lattice-setup/secret; etcdctl --cacert ca.crt --cert tls.crt --key tls.key --user any:$(cat operator.token)";
        const string Curl = "cd lattice-setup/secret; curl -fsS --cacert ca.crt --cert tls.crt --key tls.key";
        Assert.Contains("etcdserver", Run($"{Curl} https://lattice-0.lattice:2379/version"), StringComparison.Ordinal);

        // 'kubectl port-forward' connects to this address in the pod.
        Lattice("put forwarded value --endpoints 127.0.0.1:30001 --config /etc/lattice/node1.toml");
        const string Bearer = "-H \"Authorization: Bearer $(cat operator.token)\"";
        Assert.Equal("value", Run($"{Curl} {Bearer} https://lattice-1.lattice:8101/v1/records/forwarded"));
        Run($"{Etcdctl} --endpoints https://lattice-0.lattice:2379 put key value");
        IReadOnlyList<string> steps = MarkdownPage.CodeBelow("docs/kubernetes.md", "## Add or remove a node");

        Run(steps[0]);
        WaitForHealthy(nodes: 4);
        Assert.Equal("value", Run($"{Etcdctl} --endpoints https://lattice-3.lattice:2379 get key --print-value-only"));
        string members = Run($"{Etcdctl} --endpoints https://lattice-0.lattice:2379 member list");
        Assert.Contains("https://lattice-3.lattice:2379", members, StringComparison.Ordinal);
        RestartInTurn(nodes: 4);

        Run(steps[1]);
        RestartInTurn(nodes: 3);
        Assert.Equal("value", Run($"{Etcdctl} --endpoints https://lattice-2.lattice:2379 get key --print-value-only"));
    }

    [Fact]
    public void A_setting_keeps_its_text_and_an_unknown_one_stops_the_pod_at_each_restart()
    {
        const string Text = "a&b|c\\d\"e$HOME";
        File.WriteAllText(
            _machine.PathOf("/var/operator/values.yaml"),
            $"nodes: 1\nsettings: {{ ai: {{ model: '{Text}' }}, storage: {{ snapshot_interval: 100000000 }} }}"
        );
        Install("nodes=1 --values values.yaml");
        string shown = Lattice("config show /etc/lattice/node1.toml");
        Assert.Contains("model = \"a&b|c\\\\d\\\"e$HOME\"", shown, StringComparison.Ordinal);
        Assert.Contains("snapshot_interval = 100000000", shown, StringComparison.Ordinal);

        Run("helm upgrade lattice deploy/helm/lattice --set settings.storage.keep_snapshot=2; kubectl delete pod lattice-0");

        Eventually.Holds(Logs, log => log.Split("'storage.keep_snapshot', which is no setting").Length > 2, Timeout);
    }

    public void Dispose() => _machine.Dispose();

    private void Install(string values) =>
        Run(
            MarkdownPage
                .CodeBelow("docs/kubernetes.md", "## Install")[0]
                .Replace("--set ", $"--set {values} --set ", StringComparison.Ordinal)
        );

    private void Follow(string heading) => Run(string.Join('\n', MarkdownPage.CodeBelow("docs/kubernetes.md", heading)));

    /// <summary>What the StatefulSet does after a change of its pods.</summary>
    private void RestartInTurn(int nodes)
    {
        foreach (int pod in (int[])[2, 1, 0])
        {
            Run($"kubectl delete pod lattice-{pod}");
            Run($"until curl -fsS http://lattice-{pod}.lattice:9101/health/ready; do sleep 0.2; done");
        }

        WaitForHealthy(nodes);
    }

    private void WaitForHealthy(int nodes) =>
        Eventually.Holds(
            () => Try("kubectl exec lattice-0 -- lattice status").Output,
            status =>
                status.Contains("Healthy", StringComparison.Ordinal)
                && status.Contains($"Quorum: {nodes}/{nodes}", StringComparison.Ordinal),
            Timeout,
            Logs
        );

    private string Lattice(string arguments) => Run($"kubectl exec lattice-0 -- lattice {arguments}");

    private string Run(string script)
    {
        ProcessResult result = Try(script);
        Assert.True(result.ExitCode == 0, $"{script}\n{result}\n{Logs()}");
        return result.Output.Trim();
    }

    private ProcessResult Try(string script) =>
        _machine.Run(
            "env",
            "PATH=/var/operator/shims:/usr/local/bin:/usr/sbin:/usr/bin",
            "timeout",
            $"{Timeout.TotalSeconds}",
            "bash",
            "-ec",
            script
        );

    private string Logs() => Try("tail -n 40 /var/pods/*.log").Output;
}
