using Lattice.Client;
using Lattice.Node.Admission;

namespace Lattice.Cli;

/// <summary>Maps an exception to a message and an exit code.</summary>
internal static class FailureReport
{
    /// <summary>Environment variable that adds stack traces to errors.</summary>
    private const string DebugVariable = "LATTICE_DEBUG";

    public static int Print(Shell shell, Exception failure)
    {
        (int exitCode, string text) = failure switch
        {
            CommandFailedException e => (e.ExitCode, e.Message),
            LatticeAccessException e => (ExitCodes.NotPermitted, e.Message),
            TokenFileException e => (ExitCodes.Negative, e.Message),
            LatticeAdminException e => (ExitCodes.Negative, e.Message),
            LatticeRequestException e => (ExitCodes.Negative, e.Message),
            LatticeLeaseExpiredException e => (ExitCodes.Negative, e.Message),
            LatticeWatchExpiredException => (
                ExitCodes.Negative,
                "The cluster no longer has all changes after this position. Begin again with 'lattice watch --snapshot'."
            ),
            LatticeException e => (ExitCodes.Unavailable, e.Message),
            IOException or UnauthorizedAccessException => (ExitCodes.Negative, failure.Message),
            _ => (
                ExitCodes.Internal,
                $"Unexpected error: {failure.GetType().Name}: {failure.Message} This is a defect of Lattice. "
                    + $"Set {DebugVariable}=1 for a stack trace, and report it."
            ),
        };
        if (Environment.GetEnvironmentVariable(DebugVariable) is { Length: > 0 })
        {
            text = $"{text}\n{failure}";
        }

        shell.Error.WriteLine($"lattice: {text}");
        return exitCode;
    }
}
