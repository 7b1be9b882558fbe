using System.Globalization;
using Lattice.Node.Peers;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging;

namespace Lattice.Embedded.Hosting;

/// <summary>Shows the progress of a long start, and keeps systemd from ending it while it advances.</summary>
internal sealed partial class StartReporter(ILogger<StartReporter> logger, TimeProvider time, ISystemdNotifier? systemd = null)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    // The last extension also covers the rest of the start.
    private static readonly TimeSpan Extension = TimeSpan.FromMinutes(15);

    private long? _lastReport;
    private long? _lastNotice;

    /// <summary>Ends the start.</summary>
    public CancellationToken Stop { get; set; }

    /// <inheritdoc cref="Core.Startup.StartProgress"/>
    public void Report(string step, long bytes, Action<string>? tell = null)
    {
        Stop.ThrowIfCancellationRequested();
        _lastNotice ??= time.GetTimestamp();
        if (time.GetElapsedTime(_lastNotice.Value) >= StartNotices.Interval)
        {
            _lastNotice = time.GetTimestamp();
            tell?.Invoke(string.Create(CultureInfo.InvariantCulture, $"{step}: {bytes >> 20} MiB so far"));
        }

        _lastReport ??= time.GetTimestamp();
        if (time.GetElapsedTime(_lastReport.Value) >= Interval)
        {
            _lastReport = time.GetTimestamp();
            LogProgress(step, bytes >> 20);
            systemd?.Notify(
                new ServiceState(string.Create(CultureInfo.InvariantCulture, $"EXTEND_TIMEOUT_USEC={Extension.TotalMicroseconds:0}"))
            );
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The node {Step} before it starts: {Mebibytes} MiB so far")]
    private partial void LogProgress(string step, long mebibytes);
}
