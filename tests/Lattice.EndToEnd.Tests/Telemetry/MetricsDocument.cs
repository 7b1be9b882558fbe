using System.Text.RegularExpressions;

namespace Lattice.EndToEnd.Tests.Telemetry;

/// <summary>The metrics in <c>docs/metrics.md</c>.</summary>
internal static partial class MetricsDocument
{
    /// <summary>The type of each metric, by name.</summary>
    public static Dictionary<string, string> Kinds() =>
        Row()
            .Matches(File.ReadAllText(Path.Combine(Repository.Root, "docs/metrics.md")))
            .ToDictionary(m => m.Groups["name"].Value, m => m.Groups["kind"].Value, StringComparer.Ordinal);

    [GeneratedRegex(@"^\| `(?<name>lattice_\w+)` \| (?<kind>\w+) \| [^|]+ \| [^|]* \| [^|]+ \|\r?$", RegexOptions.Multiline, 1000)]
    private static partial Regex Row();
}
