using System.Text.RegularExpressions;
using Lattice.Node.Admission;
using Lattice.Silo.Security;

namespace Lattice.Cluster.Tests.Security;

/// <summary>The words by which operators find rejected requests must not occur in other log lines.</summary>
public sealed partial class LogWordsTests
{
    private static readonly string[] Owners = ["AccessLog.cs", "AccessMessages.cs", "FaultInjectionService.cs"];

    // Audit events, the names of calls between nodes and errors for etcd's clients are not logged.
    private static readonly string[] Unlogged = ["new AuditEvent(", "[Alias(", "StatusCode.PermissionDenied"];

    [Fact]
    public void No_product_text_except_rejections_contains_them()
    {
        string root = Repository.Root;
        IEnumerable<string> sources = Directory
            .GetDirectories(root, "Lattice*")
            .SelectMany(Repository.SourcesIn)
            .Where(f => !Owners.Contains(Path.GetFileName(f)));

        IEnumerable<string> found = sources.SelectMany(f =>
            File.ReadLines(f)
                .Where(l =>
                    !l.TrimStart().StartsWith("//", StringComparison.Ordinal)
                    && Literal().IsMatch(l)
                    && !Unlogged.Any(u => l.Contains(u, StringComparison.Ordinal))
                )
                .Select(l => $"{Path.GetRelativePath(root, f)}: {l.Trim()}")
        );

        Assert.Empty(found);
    }

    [Fact]
    public void System_messages_that_contain_them_are_reworded()
    {
        Assert.Equal(
            "System.NotPermittedAccessException: Access to the path '/x' is not permitted.",
            AccessMessages.ForLog("Lattice.Replicas", "System.UnauthorizedAccessException: Access to the path '/x' is denied.")
        );
        Assert.Equal("Access denied: x", AccessMessages.ForLog(AccessLog.Category, "Access denied: x"));
    }

    [GeneratedRegex(@"""[^""]*(denied|unauthorized)[^""]*""", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Literal();
}
