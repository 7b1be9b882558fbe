using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;

namespace Lattice.Silo.Logging;

/// <summary>Configures the console log.</summary>
internal static class NodeLogging
{
    // Set by systemd for services whose output goes to the journal: device and inode of that stream.
    private const string JournalVariable = "JOURNAL_STREAM";

    public static void Configure(ILoggingBuilder logging, NodeSettings settings)
    {
        logging.ClearProviders();
        logging.AddConsole();
        bool isJournal = IsJournal(Environment.GetEnvironmentVariable(JournalVariable));
        logging.AddConsoleFormatter<JournalFormatter, JournalFormatterOptions>(o => o.ForJournal = isJournal);

        // Applied last: under systemd, the host would select a formatter that writes the level only as a number.
        logging.Services.PostConfigure<ConsoleLoggerOptions>(o => o.FormatterName = JournalFormatter.FormatterName);

        var filter = new LogFilter(settings.LogLevel);
        logging.Services.AddSingleton(filter);
        logging.Services.AddSingleton<IConfigureOptions<LoggerFilterOptions>>(filter);
        logging.Services.AddSingleton<IOptionsChangeTokenSource<LoggerFilterOptions>>(filter);
        logging.Services.AddHostedService<LogLevelWatch>();
    }

    /// <summary>
    /// Whether standard output is the journal's stream. Child processes of a service inherit the variable, but their output may
    /// go elsewhere.
    /// </summary>
    private static bool IsJournal(string? stream) =>
        stream?.Split(':') is [_, var inode]
        && new FileInfo("/proc/self/fd/1").LinkTarget is { } output
        && output.EndsWith($":[{inode}]", StringComparison.Ordinal);
}
