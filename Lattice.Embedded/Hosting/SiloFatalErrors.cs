using Lattice.Core.Divergences;
using Lattice.Core.Histories;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Embedded.Hosting;

/// <summary>
/// Handles fatal errors of Orleans. In most cases, the other silos declared this one dead while it was paused. By default,
/// Orleans terminates the process with a memory dump. Here, the node stops gracefully, which closes its log, and restarts.
/// </summary>
/// <param name="fatal">Records the reason of the stop.</param>
/// <param name="lifetime">Stops the host.</param>
/// <param name="logger">Log of the node.</param>
/// <param name="restarts">Restarts the node within the process; null: the hosting application decides.</param>
internal sealed partial class SiloFatalErrors(
    FatalReason fatal,
    IHostApplicationLifetime lifetime,
    ILogger<SiloFatalErrors> logger,
    IRestartPolicy? restarts = null
) : IFatalErrorHandler
{
    public bool IsUnexpected(Exception exception) => true;

    public void OnFatalException(object? sender = null, string? context = null, Exception? exception = null)
    {
        if (fatal.TrySet(new SiloFailedException(context ?? sender?.ToString() ?? "", exception)))
        {
            if (!lifetime.ApplicationStopping.IsCancellationRequested && restarts?.TryPlan() == true)
            {
                LogRestarts(context, exception);
            }
            else
            {
                LogSiloFailed(context, exception);
            }

            lifetime.StopApplication();
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The node restarts within this process after a fatal error of its silo: {Context} If the other nodes "
            + "declared it dead, it was paused, overloaded or disconnected for several seconds. No data is lost, and no action "
            + "is required"
    )]
    private partial void LogRestarts(string? context, Exception? exception);

    [LoggerMessage(
        Level = LogLevel.Critical,
        Message = "The node stops after a fatal error of its silo: {Context} If the other nodes declared it dead, it was "
            + "paused, overloaded or disconnected for several seconds. No data is lost. Start the node again; it catches up by "
            + "itself"
    )]
    private partial void LogSiloFailed(string? context, Exception? exception);
}

internal sealed class SiloFailedException(string message, Exception? inner) : Exception(message, inner);

/// <summary>Reason of a forced stop. Null after a requested stop.</summary>
/// <param name="restarts">Null unless the process is that of <c>lattice start</c>.</param>
internal sealed class FatalReason(IRestartPolicy? restarts = null)
{
    private Exception? _reason;

    public Exception? Reason => Volatile.Read(ref _reason);

    /// <summary>Whether an application hosts the node.</summary>
    public bool IsInApplication => restarts is null;

    public int ExitCode =>
        Reason switch
        {
            null => ExitCodes.Stopped,
            StateDivergenceException or AbandonedHistoryException => ExitCodes.UnusableData,
            _ => ExitCodes.Failed,
        };

    /// <summary>Sets the reason, unless one is already set.</summary>
    public bool TrySet(Exception why)
    {
        bool isFirst = Interlocked.CompareExchange(ref _reason, why, null) is null;
        if (isFirst && IsInApplication)
        {
            // The application's Main returns as after a requested stop, and a service manager would see a success.
            Environment.ExitCode = ExitCode;
        }

        return isFirst;
    }
}
