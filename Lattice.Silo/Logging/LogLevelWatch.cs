using Lattice.Protocol.Tls;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Logging;

/// <summary>
/// Applies <c>[telemetry] log_level</c> when the configuration file changes. Changing the level needs write access to that file;
/// no remote call can do it.
/// </summary>
internal sealed partial class LogLevelWatch(NodeSettings settings, LogFilter filter, TimeProvider time, ILogger<LogLevelWatch> logger)
    : IHostedService,
        IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly WatchedFiles _file = new(time, TimeSpan.Zero, settings.File);
    private ITimer? _timer;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _ = _file.HaveChanged();
        _timer = time.CreateTimer(_ => Look(), state: null, Interval, Interval);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        _timer?.Dispose();
        return Task.CompletedTask;
    }

    public void Dispose() => _timer?.Dispose();

    private void Look()
    {
        if (!_file.HaveChanged())
        {
            return;
        }

        SettingsResult loaded = SettingsFile.Load(settings.File, settings.Node, LatticePaths.FromEnvironment());
        if (loaded.Settings is not { } changed)
        {
            LogMistake(loaded.Errors[0]);
        }
        else if (changed.LogLevel != filter.Level)
        {
            filter.ChangeTo(changed.LogLevel);
            LogChanged(changed.LogLevel, settings.File);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The log level is now {Level}, as set in {File}. Other settings take effect when the node is restarted"
    )]
    private partial void LogChanged(LogLevel level, string file);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The configuration file has an error that would prevent the next start: {Mistake}")]
    private partial void LogMistake(SettingsError mistake);
}
