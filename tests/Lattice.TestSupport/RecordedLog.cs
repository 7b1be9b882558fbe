using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Lattice.TestSupport;

/// <summary>Keeps all entries of a log.</summary>
public sealed class RecordedLog : ILoggerProvider
{
    public ConcurrentQueue<string> Entries { get; } = [];

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    public void Dispose() { }

    private sealed class Logger(RecordedLog log, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => log.Entries.Enqueue($"{category} {logLevel}: {formatter(state, exception)}");
    }
}
