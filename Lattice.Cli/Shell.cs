using System.Text;
using Lattice.Silo.Configuration;

namespace Lattice.Cli;

/// <summary>The environment of a command: streams, terminal and folders.</summary>
internal sealed class Shell
{
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false);

    /// <summary>User and machine, for the nodes' logs.</summary>
    public static string Operator => $"{Environment.UserName}@{Environment.MachineName}";

    /// <summary>Standard output, for results.</summary>
    public required TextWriter Out { get; init; }

    /// <summary>Standard error, for errors and progress.</summary>
    public required TextWriter Error { get; init; }

    /// <summary>Opens standard input for binary data.</summary>
    public required Func<Stream> OpenInput { get; init; }

    /// <summary>Opens standard output for binary data. Only for commands that do not write to <see cref="Out"/>.</summary>
    public required Func<Stream> OpenOutput { get; init; }

    /// <summary>Whether <see cref="Out"/> is a terminal.</summary>
    public required bool IsTerminal { get; init; }

    /// <summary>Whether <see cref="Error"/> is a terminal.</summary>
    public bool IsErrorTerminal { get; init; }

    /// <summary>Whether the input is a terminal, at which an operator can answer a question.</summary>
    public bool IsInputTerminal { get; init; }

    /// <summary>Value of <c>--token-file</c>; null if it is absent.</summary>
    public string? TokenFile { get; set; }

    /// <summary>Value of <c>--endpoints</c>; null if it is absent.</summary>
    public string? Endpoints { get; set; }

    /// <summary>Folders of configuration and data.</summary>
    public required LatticePaths Paths { get; init; }

    /// <summary>Creates the environment of this process. Output is UTF-8 in any locale, because scripts search it.</summary>
    public static Shell OfProcess() =>
        new()
        {
            Out = TextWriter.Synchronized(new StreamWriter(Console.OpenStandardOutput(), Utf8) { AutoFlush = true }),
            Error = TextWriter.Synchronized(new StreamWriter(Console.OpenStandardError(), Utf8) { AutoFlush = true }),
            OpenInput = Console.OpenStandardInput,
            OpenOutput = Console.OpenStandardOutput,
            IsTerminal = !Console.IsOutputRedirected,
            IsErrorTerminal = !Console.IsErrorRedirected,
            IsInputTerminal = !Console.IsInputRedirected,
            Paths = LatticePaths.FromEnvironment(),
        };
}
