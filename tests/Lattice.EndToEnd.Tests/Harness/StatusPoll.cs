using System.CommandLine;
using System.Diagnostics;
using Lattice.Cli;
using Lattice.Cli.Commands;
using Lattice.Silo.Configuration;

namespace Lattice.EndToEnd.Tests.Harness;

/// <summary>
/// Runs the code of <c>lattice status</c>, and so its <c>LatticeAdminClient</c>, in the test's process. Each start of the binary would
/// take half a second of the processor from the nodes.
/// </summary>
internal static class StatusPoll
{
    public static ProcessResult Run(string root, string[] options)
    {
        long began = Stopwatch.GetTimestamp();
        using var output = new StringWriter();
        using var errors = new StringWriter();
        var shell = new Shell
        {
            Out = output,
            Error = errors,
            OpenInput = () => Stream.Null,
            OpenOutput = () => throw new NotSupportedException("The status is text."),
            IsTerminal = false,
            Paths = new LatticePaths(root),
        };

        // On the thread pool, because the test's own thread is blocked here.
        int exitCode = Task.Run(() => InvokeAsync(shell, options)).GetAwaiter().GetResult();
        return new ProcessResult(exitCode, output.ToString(), errors.ToString(), Stopwatch.GetElapsedTime(began));
    }

    private static async Task<int> InvokeAsync(Shell shell, string[] options)
    {
        ParseResult parsed = StatusCommand.Create(shell).Parse(options);
        Assert.Empty(parsed.Errors);
        try
        {
            return await parsed.InvokeAsync(new() { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null });
        }
        catch (Exception e)
        {
            return FailureReport.Print(shell, e);
        }
    }
}
