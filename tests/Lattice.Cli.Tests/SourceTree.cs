using System.Text.RegularExpressions;
using Lattice.Core.Disk;

namespace Lattice.Cli.Tests;

/// <summary>The sources of the product.</summary>
internal static class SourceTree
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private static readonly Lazy<string[]> Sources = new(() =>
        [.. Directory.GetDirectories(Repository.Root, "Lattice*").SelectMany(Repository.SourcesIn).Select(Read)]
    );

    /// <summary>Returns the text in the arguments of every call.</summary>
    public static IEnumerable<string> Calls(string call)
    {
        var start = new Regex($@"\b{Regex.Escape(call).Replace("\\ ", @"\s+", StringComparison.Ordinal)}\s*\(", RegexOptions.None, Timeout);
        return Sources.Value.SelectMany(source => SourceText.Arguments(source, start));
    }

    /// <summary>Returns the text that the constructors of a type pass to <c>base</c>.</summary>
    public static IEnumerable<string> BaseCalls(Type type) =>
        SourceText.Arguments(FileOf(type), new Regex($@"(?<=\b{type.Name}\s*\([^)]*\)\s*:\s*)base\s*\(", RegexOptions.None, Timeout));

    /// <summary>Returns the source that declares a type.</summary>
    public static string FileOf(Type type)
    {
        var declaration = new Regex($@"\bclass\s+{type.Name}\b", RegexOptions.None, Timeout);
        return Assert.Single(Sources.Value, source => declaration.IsMatch(source));
    }

    /// <summary>Reads a source with the advice that its messages share, which would otherwise count as an unknown value.</summary>
    private static string Read(string file) =>
        File.ReadAllText(file).Replace("{Remedies.TakeDataFromOthers}", Remedies.TakeDataFromOthers, StringComparison.Ordinal);
}
