using Lattice.EndToEnd.Tests.Etcd;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Kubernetes;

/// <summary>Upgrades of the chart with the real controller of StatefulSets. The test stands in for the kubelet.</summary>
[Full(Part.Kubernetes)]
public sealed class RolloutTests : IDisposable
{
    private const string Upgrade = "helm upgrade lattice deploy/helm/lattice --reset-then-reuse-values";

    private readonly EtcdNodes _nodes = new(nodes: 1);
    private readonly ApiServer _server;
    private NodeProcess? _controllers;

    public RolloutTests() => _server = new ApiServer(_nodes);

    [Fact]
    public void An_upgrade_is_refused_if_it_would_delete_a_ready_pod_while_another_is_down()
    {
        InstallFormerRelease();
        Report(pod: 1, isReady: false);

        ProcessResult refused = _server.Run($"{Upgrade} --set image=second");

        AssertImages("first first first");
        Assert.Contains("lattice-1 is not ready", refused.Errors, StringComparison.Ordinal);

        // The documented way changes the pod that is down, and later the others.
        IReadOnlyList<string> steps = MarkdownPage.CodeBelow("docs/kubernetes.md", "### Upgrade while a pod is down");
        Run(steps[0].Replace("--set ", "--set image=second --set ", StringComparison.Ordinal));
        AssertImages("first second first");
        Assert.Contains("lattice-1 is not ready", _server.Run(steps[1]).Errors, StringComparison.Ordinal);
        Report(pod: 1, isReady: true);
        Run(steps[1]);
        AssertImages("first second second");

        // A rollout that is stuck at its first pod can be corrected.
        Run($"{Upgrade} --set image=third");
        AssertImages("first second third");
        Report(pod: 2, isReady: true);
        AssertImages("first third third");

        // The reason for the refusal: the controller itself does not wait for lattice-1.
        Run("kubectl set image statefulset lattice lattice=fourth");
        AssertImages("first third fourth");
    }

    public void Dispose()
    {
        _controllers?.Dispose();
        _server.Dispose();
        _nodes.Dispose();
    }

    private void InstallFormerRelease()
    {
        Eventually.Holds(() => _server.Run("kubectl get namespace default"), run => run.ExitCode == 0, 3 * EtcdNodes.Deadline);
        _controllers = _server.StartControllers("statefulset,serviceaccount");
        Run(
            """
            released=$(mktemp -d)
            git archive 62f36795 deploy | tar -x -C $released
            helm install lattice $released/deploy/helm/lattice --set image=first
            rm -r $released
            """
        );
        AssertImages("first first first");
        for (int pod = 0; pod < 3; pod++)
        {
            Report(pod, isReady: true);
        }
    }

    /// <summary>The time in the past satisfies <c>minReadySeconds</c>.</summary>
    private void Report(int pod, bool isReady) =>
        Run(
            $$"""
            kubectl patch pod lattice-{{pod}} --subresource status --patch '
            status:
              phase: Running
              conditions: [{ type: Ready, status: "{{isReady}}", lastTransitionTime: "2020-01-01T00:00:00Z" }]'
            """
        );

    /// <summary>Waits until the controller has acted on the last change of the StatefulSet, and the pods have these images.</summary>
    private void AssertImages(string expected)
    {
        Eventually.Holds(
            () => Run("kubectl get statefulset lattice -o 'jsonpath={.metadata.generation} {.status.observedGeneration}'").Split(' '),
            generations => generations[0] == generations[1],
            EtcdNodes.Deadline,
            () => _controllers!.Output
        );
        Eventually.Holds(
            () => Run("kubectl get pods -o 'jsonpath={.items[*].spec.containers[0].image}'"),
            images => images == expected,
            EtcdNodes.Deadline,
            () => $"Expected: {expected}"
        );
    }

    private string Run(string script)
    {
        ProcessResult result = _server.Run(script);
        result.AssertSucceeded();
        return result.Output;
    }
}
