using System.Text.RegularExpressions;

namespace Lattice.Cluster.Tests.Harness;

/// <summary>The types that a C# file declares and names.</summary>
internal sealed record SourceFile(string Path, string Folder, string Namespace, string[] Types, string[] Usings, HashSet<string> Names)
{
    public static SourceFile Read(string project, string file)
    {
        string path = System.IO.Path.GetRelativePath(Repository.Root, file);
        string code = string.Join('\n', File.ReadLines(file).Where(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal)));
        return new SourceFile(
            path,
            path[project.Length..].Split(System.IO.Path.DirectorySeparatorChar) is [_, var folder, _, ..] ? folder : "",
            Find(code, @"^namespace (?<name>[\w.]+);").SingleOrDefault(""),
            Find(code, @"^(public|internal) [a-z ]*(class|record|struct|interface|enum) (?<name>[A-Z]\w*)"),
            Find(code, @"^using (?<name>[\w.]+);"),
            [.. Find(code, @"(?<![\w.""])(?<name>[A-Z]\w*)"), .. Find(code, @"\b(?=(?<name>\w+\.[A-Z]\w*))")]
        );
    }

    /// <summary>Types of another file that this one names, alone or as in Consensus.Entry.</summary>
    public IEnumerable<string> UsesOf(SourceFile other)
    {
        bool isVisible = Usings.Contains(other.Namespace) || $"{Namespace}.".StartsWith($"{other.Namespace}.", StringComparison.Ordinal);
        return other.Types.Where(type => (isVisible && Names.Contains(type)) || Names.Contains($"{other.Folder}.{type}"));
    }

    private static string[] Find(string code, string pattern) =>
        [
            .. Regex
                .Matches(code, pattern, RegexOptions.Multiline | RegexOptions.ExplicitCapture, TimeSpan.FromSeconds(10))
                .Select(match => match.Groups["name"].Value),
        ];
}
