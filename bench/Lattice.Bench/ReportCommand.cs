using System.CommandLine;
using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Lattice.Bench;

/// <summary>
/// <c>report</c>: measures the tables and charts of a page again. A paragraph that consists of a command of this program stands for the
/// table after it, so the page always shows its method.
/// </summary>
internal static partial class ReportCommand
{
    public static Command Create()
    {
        var page = new Argument<string>("page") { Description = "A page in Markdown", DefaultValueFactory = _ => "docs/performance.md" };
        var only = new Option<string?>("--only") { Description = "Run only the commands with this text, and keep the page's date" };
        var binary = BenchOptions.Binary();
        var command = new Command("report", "Runs the commands of a page, and replaces their tables.") { page, only, binary };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                (string file, string? chosen) = (parsed.GetValue(page)!, parsed.GetValue(only));
                string[] measurements =
                [
                    .. Measurement()
                        .Matches(await File.ReadAllTextAsync(file, cancellation))
                        .Select(match => match.Groups["arguments"].Value)
                        .Where(arguments => arguments.Contains(chosen ?? "", StringComparison.Ordinal)),
                ];
                if (measurements.Length == 0)
                {
                    Console.Error.WriteLine($"{file} has no such command.");
                    return 1;
                }

                var failed = new List<string>();
                foreach (string arguments in measurements)
                {
                    Console.Error.WriteLine($"== {DateTime.Now:T} bench {arguments}");
                    (string table, int exitCode) = await RunAsync(arguments, parsed.GetValue(binary)!, cancellation);

                    // A missed limit has a table too. It replaces the former one, so that the page keeps no better figures.
                    Edit(file, text =>
                        Measurement().Replace(text, m => m.Groups["arguments"].Value == arguments ? Shown(arguments, table) : m.Value)
                    );
                    if (exitCode != 0)
                    {
                        failed.Add(arguments);
                    }
                }

                if (chosen is null)
                {
                    Edit(file, text => Date().Replace(text, $"{DateTime.Now:yyyy-MM-dd}", count: 1));
                }

                failed.ForEach(arguments => Console.Error.WriteLine($"'bench {arguments}' failed. Repeat it with --only."));
                return failed.Count == 0 ? 0 : 1;
            }
        );
        return command;
    }

    private static string Shown(string arguments, string table) =>
        table.Length == 0 ? $"`bench {arguments}`\n" : $"`bench {arguments}`\n\n{table}";

    private static void Edit(string file, Func<string, string> change) => File.WriteAllText(file, change(File.ReadAllText(file)));

    private static async Task<(string Table, int ExitCode)> RunAsync(string arguments, string binary, CancellationToken cancellation)
    {
        ProcessStartInfo start = OwnProcess.Start([.. arguments.Split(' '), "--lattice", binary]);
        start.RedirectStandardOutput = true;
        using Process process = Process.Start(start)!;
        string table = await process.StandardOutput.ReadToEndAsync(cancellation);
        await process.WaitForExitAsync(cancellation);
        return (table, process.ExitCode);
    }

    [GeneratedRegex(
        @"^`bench (?<arguments>[^`\n]+)`\n(\n(\|.*\n)+)?",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 5000
    )]
    private static partial Regex Measurement();

    [GeneratedRegex(@"\d{4}-\d\d-\d\d", RegexOptions.None, matchTimeoutMilliseconds: 5000)]
    private static partial Regex Date();
}
