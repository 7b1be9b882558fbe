using Microsoft.Extensions.Logging;

namespace Lattice.NodeSimulation.Runtime;

/// <summary>Writes a node's log to the trace. An error fails the run, except an incident with a bad node, and a stop.</summary>
internal sealed class RunLog(SimulatedCluster cluster, int node) : ILoggerFactory, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= (cluster.Trace.Enabled ? LogLevel.Debug : LogLevel.Error);

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        // SimulatedNode judges the reason of a stop.
        if (logLevel >= LogLevel.Error && eventId.Name != "Fatal" && !IsAboutBadNode(formatter(state, exception)))
        {
            cluster.Fail($"Node {node} logs an error: {formatter(state, exception)}", exception);
        }
        else if (IsEnabled(logLevel))
        {
            cluster.Trace.Line(node, $"LOG {formatter(state, exception)} {exception?.Message}");
        }
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() { }

    private bool IsAboutBadNode(string error) =>
        error.StartsWith("Incident", StringComparison.Ordinal)
        && cluster.Machines.Any(m =>
            ((m.WasStranger || m.WasCorrupted) && error.Contains($"-node{m.Id}-", StringComparison.Ordinal))
            // A verifier that reaches only the bad node and one other cannot tell which of them is wrong.
            || ((m.IsStranger || m.WasCorrupted) && error.Contains("-undecided-", StringComparison.Ordinal))
        );
}
