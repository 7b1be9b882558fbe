using System.Globalization;
using Lattice.Silo.Security;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;

namespace Lattice.Silo.Logging;

internal sealed class JournalFormatterOptions : ConsoleFormatterOptions
{
    /// <summary>Whether the output goes to the systemd journal, which reads the level from a prefix and adds timestamps.</summary>
    public bool ForJournal { get; set; }
}

/// <summary>Writes one line per event, with the level as a searchable word. Under systemd, the line also has a journal prefix.</summary>
internal sealed class JournalFormatter(IOptions<JournalFormatterOptions> options) : ConsoleFormatter(FormatterName)
{
    public const string FormatterName = "lattice";

    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        (int priority, string word) = logEntry.LogLevel switch
        {
            LogLevel.Critical => (2, "CRITICAL"),
            LogLevel.Error => (3, "ERROR"),
            LogLevel.Warning => (4, "WARN"),
            LogLevel.Information => (6, "INFO"),
            _ => (7, "DEBUG"),
        };
        string prefix = options.Value.ForJournal
            ? $"<{priority}>"
            : $"{DateTimeOffset.Now.ToString("yyyy-MM-ddTHH:mm:ss.fffzzz", CultureInfo.InvariantCulture)} ";
        string text = logEntry.Formatter(logEntry.State, logEntry.Exception);
        textWriter.WriteLine(
            $"{prefix}{word} {logEntry.Category}: "
                + $"{AccessMessages.ForLog(logEntry.Category, LogSanitizer.Printable(text.ReplaceLineEndings(" ")))}"
        );
        if (logEntry.Exception is { } exception)
        {
            foreach (string line in AccessMessages.ForLog(logEntry.Category, exception.ToString()).Split('\n'))
            {
                textWriter.WriteLine($"{(options.Value.ForJournal ? prefix : "")}    {LogSanitizer.Printable(line.TrimEnd())}");
            }
        }
    }
}
