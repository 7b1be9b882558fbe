using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Security;

/// <summary>The demo in a cluster that requires tokens and certificates.</summary>
[Full(Part.Release)]
[Alone]
public sealed class SecuredDemoTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_demo_succeeds_with_tokens_and_TLS(bool hasTokenOption)
    {
        using var files = new SecurityFiles();
        using var cluster = new TestCluster(extra: files.TokensAndTls);
        ProcessResult made = cluster.Run("token", "create", "operator", "--role", "admin");
        made.AssertSucceeded();
        string token = hasTokenOption ? Path.Combine(cluster.Root, "token") : files.OperatorTokenFile;
        File.WriteAllText(token, made.Output);
        string[] option = hasTokenOption ? ["--token-file", token] : [];

        ProcessResult demo = cluster.Run(["dev", "--demo", "--root", cluster.Root, .. option]);

        demo.AssertSucceeded();
        Assert.Contains("no acknowledged write was lost", demo.Output, StringComparison.Ordinal);
    }
}
