using System.Text.RegularExpressions;
using Lattice.Cli.Commands;
using Lattice.Core.Storage;
using Lattice.Node.Divergences;
using Lattice.Silo.Hosting;

namespace Lattice.Cli.Tests;

/// <summary>Every message with which a node refuses to start says what to do, or else the runbook does.</summary>
public sealed partial class TroubleshootingTests
{
    // Shorter ones occur in several messages.
    private const int ShortestFragment = 16;

    // 'lattice token' refuses changes of the file with the exception that also prevents a start.
    private static readonly string[] OfTokenCommands =
    [
        "is not a valid name for a token",
        "already exists",
        "Remove revoked tokens from it",
        "lists the existing ones",
        "a power failure may undo that",
        "The command needs free space",
    ];

    [Fact]
    public void Every_refused_start_gives_an_instruction_or_is_in_the_runbook()
    {
        string page = File.ReadAllText(Path.Combine(Repository.Root, "docs/operations/troubleshooting.md"));
        string[] missing =
        [
            .. Refusals()
                .Distinct()
                .Where(m => !Instruction().IsMatch(m))
                .Where(m =>
                    Fragments(m) is { Length: > 0 } f && !Array.Exists(f, page.Contains) && !Array.Exists(OfTokenCommands, m.Contains)
                ),
        ];
        Assert.True(missing.Length == 0, $"These give no instruction, and the page does not quote them:\n{string.Join('\n', missing)}");
    }

    [Fact]
    public void Every_exception_with_a_remedy_has_a_message_in_the_sources() =>
        Assert.All(NodeFailure.WithRemedy, type => Assert.NotEmpty(Messages(type)));

    private static IEnumerable<string> Refusals() =>
        NodeFailure
            .WithRemedy.SelectMany(Messages)
            .Concat(SourceTree.Calls(nameof(RocksDbEngine.Translate)))
            .Concat(((Type[])[typeof(NodeFailure), typeof(DivergenceMark), typeof(StartCommand)]).SelectMany(WithValues));

    /// <summary>The message that the type gives itself, else those of the code that throws it.</summary>
    private static string[] Messages(Type exception)
    {
        string[] own = [.. SourceTree.BaseCalls(exception).Where(m => m.Length > 0)];
        return own.Length > 0 ? own : [.. SourceTree.Calls($"new {exception.Name}").Where(m => m.Length > 0)];
    }

    private static IEnumerable<string> WithValues(Type source) =>
        SourceText.Messages(SourceTree.FileOf(source)).Where(m => m.Contains(SourceText.Hole));

    /// <summary>The constant parts of a message's first sentence that identify it.</summary>
    private static string[] Fragments(string message)
    {
        string[] all =
        [
            .. SentenceEnd()
                .Split(message)[0]
                .Split(SourceText.Hole)
                .Select(f => f.Trim(' ', ',', ':', ';', '.', '(', ')', '\''))
                .Where(f => f.Length > 0)
                .OrderByDescending(f => f.Length),
        ];
        return [.. all.Where((f, i) => i == 0 || f.Length >= ShortestFragment)];
    }

    [GeneratedRegex(@"(?<=[^.])\. |(?<=\u2026) (?=[A-Z])", RegexOptions.None, matchTimeoutMilliseconds: 5000)]
    private static partial Regex SentenceEnd();

    /// <summary>A sentence or clause that begins with an imperative.</summary>
    [GeneratedRegex(
        @"(^|[.:;,\u2026] )(or |then )?"
            + "(check|choose|copy|correct|create|delete|free|give|install|let|move|remove|restart|restore|run|set|start|stop|wait) ",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 5000
    )]
    private static partial Regex Instruction();
}
