using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;

namespace Lattice.Silo.Logging;

/// <summary>
/// Selects the events to log: those of Lattice from the configured level on, and important ones of the libraries. The level can
/// change at runtime.
/// </summary>
internal sealed class LogFilter(LogLevel level) : IConfigureOptions<LoggerFilterOptions>, IOptionsChangeTokenSource<LoggerFilterOptions>
{
    // Minimum levels of library categories. More specific categories take precedence.
    private static readonly (string Category, LogLevel Lowest)[] Libraries =
    [
        ("Orleans", LogLevel.Warning),
        ("Microsoft", LogLevel.Warning),
        ("Lattice.Grains.ReplicaService", LogLevel.Warning),
        ("Lattice.Grains.OperatorService", LogLevel.Warning),
        // The categories below repeat problems that the node's own events report once and in clearer words.
        // Advice on the garbage collector for dedicated servers.
        ("Orleans.Runtime.Silo", LogLevel.Error),
        // Reports the first check of a silo as late by the machine's uptime.
        ("Orleans.Runtime.Watchdog", LogLevel.Error),
        // An unreachable or hanging peer: one event with a stack trace for each connection attempt, probe and unanswered call.
        ("Orleans.Runtime.Messaging", LogLevel.Error),
        ("Microsoft.Orleans.Networking", LogLevel.Error),
        ("Orleans.Runtime.CallbackData", LogLevel.Error),
        ("Orleans.Runtime.MembershipService.SiloHealthMonitor", LogLevel.Error),
        ("Orleans.Runtime.MembershipService.MembershipSystemTarget", LogLevel.Error),
        ("Orleans.Runtime.Metadata.ClusterManifestProvider", LogLevel.Error),
        ("Orleans.Runtime.GrainDirectory.GrainDirectoryHandoffManager", LogLevel.Error),
        // An unreachable membership database: one event for each attempt.
        ("Orleans.Runtime.MembershipService.MembershipAgent", LogLevel.Error),
        // A pause of this process: one event for each of a dozen timers.
        ("Orleans.Runtime.AsyncTimer", LogLevel.Error),
        ("Orleans.Runtime.MembershipService.LocalSiloHealthMonitor", LogLevel.Error),
        // Failed attempts to declare a peer dead while the database is unavailable, with stack traces. SiloFatalErrors reports
        // when this silo itself was declared dead.
        ("Orleans.Runtime.MembershipService.MembershipTableManager", LogLevel.Critical),
        // Failed lookups of grains on a lost node, and failed accesses to grain storage, with stack traces. The caller receives
        // the error.
        ("Polly", LogLevel.Critical),
        ("Orleans.Messaging", LogLevel.Critical),
        ("Orleans.Storage.AdoNetGrainStorage", LogLevel.Critical),
        // False errors: messages to an unreachable peer, repeated until membership has declared it dead.
        ("Orleans.Runtime.GrainDirectory.ClientDirectory", LogLevel.Critical),
        ("Orleans.Runtime.GrainCallCancellationManager", LogLevel.Critical),
    ];

    private ConfigurationReloadToken _change = new();

    /// <summary>Minimum level of the node's own events.</summary>
    public LogLevel Level { get; private set; } = level;

    /// <inheritdoc/>
    string? IOptionsChangeTokenSource<LoggerFilterOptions>.Name => Options.DefaultName;

    /// <summary>Changes the level of all loggers.</summary>
    public void ChangeTo(LogLevel level)
    {
        Level = level;
        Interlocked.Exchange(ref _change, new ConfigurationReloadToken()).OnReload();
    }

    /// <inheritdoc/>
    public void Configure(LoggerFilterOptions options)
    {
        options.MinLevel = Level;
        foreach ((string category, LogLevel lowest) in Libraries)
        {
            options.Rules.Add(new LoggerFilterRule(providerName: null, category, lowest > Level ? lowest : Level, filter: null));
        }
    }

    /// <inheritdoc/>
    IChangeToken IOptionsChangeTokenSource<LoggerFilterOptions>.GetChangeToken() => Volatile.Read(ref _change);
}
