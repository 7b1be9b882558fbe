using System.Text;
using System.Text.RegularExpressions;

namespace Lattice.Cli.Tests;

/// <summary>The program in the README compiles, and all links of the documents work.</summary>
public sealed partial class DocumentTests
{
    private static readonly string Root = Repository.Root;

    [Fact]
    public void The_README_shows_parts_of_the_first_grain_and_the_program_of_the_quickstart_sample()
    {
        string readme = File.ReadAllText(Path.Combine(Root, "README.md"));
        string program = File.ReadAllText(Path.Combine(Root, "samples/Quickstart/Program.cs"));

        // PackageTests run the program of this page.
        string firstGrain = File.ReadAllText(Path.Combine(Root, "docs/orleans/first-grain.md"));

        Assert.Collection(
            CSharpBlock().Matches(readme).Select(block => block.Groups["code"].Value),
            registration => Assert.Contains(registration, firstGrain, StringComparison.Ordinal),
            grain => Assert.Contains(grain, firstGrain, StringComparison.Ordinal),
            quickstart => Assert.Equal(program, quickstart)
        );
    }

    [Fact]
    public void Every_relative_link_has_an_existing_file_and_heading()
    {
        string[] pages =
        [
            .. Directory.GetFiles(Root, "*.md"),
            .. Directory.GetFiles(Path.Combine(Root, "docs"), "*.md", SearchOption.AllDirectories),
        ];

        string[] broken = [.. pages.SelectMany(BrokenLinks)];

        Assert.True(broken.Length == 0, $"Links that lead nowhere:\n{string.Join('\n', broken)}");
    }

    private static IEnumerable<string> BrokenLinks(string page)
    {
        foreach (Match link in Link().Matches(InlineCode().Replace(WithoutCodeBlocks(page), "")))
        {
            string target = link.Groups["target"].Value;
            if (Scheme().IsMatch(target))
            {
                continue;
            }

            string[] parts = target.Split('#', 2);
            string file =
                parts[0].Length == 0
                    ? page
                    : Path.GetFullPath(Path.Combine(Path.GetDirectoryName(page)!, Uri.UnescapeDataString(parts[0])));
            if (!Path.Exists(file) || (parts.Length == 2 && !Anchors(file).Contains(parts[1])))
            {
                yield return $"{Path.GetRelativePath(Root, page)}: {target}";
            }
        }
    }

    /// <summary>The anchors that GitHub generates for the headings of a page.</summary>
    private static HashSet<string> Anchors(string page)
    {
        var anchors = new HashSet<string>(StringComparer.Ordinal);
        foreach (Match heading in Heading().Matches(WithoutCodeBlocks(page)))
        {
            string text = Link().Replace(heading.Groups["text"].Value, "${text}");
            string anchor = NotInAnchors().Replace(text.Trim().ToLowerInvariant(), "").Replace(' ', '-');
            for (int i = 0; !anchors.Add(i == 0 ? anchor : $"{anchor}-{i}"); i++) { }
        }

        return anchors;
    }

    private static string WithoutCodeBlocks(string page)
    {
        var text = new StringBuilder();
        bool isCode = false;
        foreach (string line in File.ReadLines(page))
        {
            bool isFence = line.TrimStart().StartsWith("```", StringComparison.Ordinal);
            isCode ^= isFence;
            text.Append(isCode || isFence ? "" : line).Append('\n');
        }

        return text.ToString();
    }

    [GeneratedRegex(
        @"^```csharp\n(?<code>.*?)^```$",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 5000
    )]
    private static partial Regex CSharpBlock();

    [GeneratedRegex(@"\[(?<text>[^\]]*)\]\((?<target>[^)\s]+)\)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 5000)]
    private static partial Regex Link();

    [GeneratedRegex("^#{1,6} (?<text>.+)$", RegexOptions.Multiline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 5000)]
    private static partial Regex Heading();

    [GeneratedRegex("`[^`\n]*`", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 5000)]
    private static partial Regex InlineCode();

    [GeneratedRegex("^[a-z]+:", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 5000)]
    private static partial Regex Scheme();

    [GeneratedRegex(@"[^\p{L}\p{N} _-]", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 5000)]
    private static partial Regex NotInAnchors();
}
