using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Kubernetes;

/// <summary>The Helm chart, and the programs that <c>.ci/run</c> installs for it.</summary>
internal static class Chart
{
    public static string Folder { get; } = Path.Combine(Repository.Root, "deploy/helm/lattice");

    public static string Programs { get; } = Path.Combine(Repository.Root, "artifacts/kubernetes/bin");

    public static ProcessResult Helm(params string[] arguments) => ProcessResult.OfTool(Path.Combine(Programs, "helm"), arguments);
}
