using Lattice.Core.Disk;
using Microsoft.Extensions.Logging;

namespace Lattice.NodeSimulation.Runtime;

/// <summary>Writes a node's log to the trace. An error fails the run, unless a fault explains it.</summary>
internal sealed class RunLog(SimulatedCluster cluster, Machine machine) : ILoggerFactory, ILogger
{
    // The run judges the reason of a stop, and whether a divergence has a cause.
    private static readonly string[] JudgedEvents =
    [
        "Fatal",
        "LogAbandoned",
        "PeerDiverged",
        "LogDetected",
        "LogUndecided",
        "LogReport",
        "LogAnalysis",
        "LogWaits",
    ];

    // These have a fault of the disk as their only excuse.
    private static readonly string[] DiskEvents = ["LogNotWritten", "LogNotExplained", "LogNotRebuilt"];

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
        bool isDiskFault = DiskEvents.Contains(eventId.Name) && exception is null or DiskFullException or DiskFailedException;

        // A corruption may hit the record of the tokens, which the node can read before a check stops it.
        bool isOfCorruption = eventId.Name == "LogNotRead" && machine.Corruption is not null;
        bool isOfStandby =
            (eventId.Name == "Halts" && machine.HasDamagedStandby) || (eventId.Name == "LogSecondPrimary" && machine.MayHaveSecondPrimary);
        bool isExpected = JudgedEvents.Contains(eventId.Name) || isDiskFault || isOfCorruption || isOfStandby || machine.Power.Off;
        if (logLevel >= LogLevel.Error && !isExpected && !IsAboutBadNode(formatter(state, exception)))
        {
            cluster.Fail($"Node {machine.Id} logs an error: {formatter(state, exception)}", exception);
        }
        else if (IsEnabled(logLevel))
        {
            cluster.Trace.Line(machine.Id, $"LOG {formatter(state, exception)} {exception?.Message}");
        }
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() { }

    private bool IsAboutBadNode(string error) =>
        error.StartsWith("Incident", StringComparison.Ordinal)
        && cluster.Machines.Any(m =>
            ((m.WasStranger || m.WasCorrupted) && NamesNode(error, m.Id))
            // A verifier that reaches only the bad node and one other cannot tell which of them is wrong.
            || ((m.IsStranger || m.WasCorrupted) && error.Contains("-undecided-", StringComparison.Ordinal))
        );

    /// <summary>The id of an incident ends with the node, unless it concerns one group.</summary>
    private static bool NamesNode(string error, int node) =>
        error.Contains($"-node{node}-", StringComparison.Ordinal) || error.Contains($"-node{node} ", StringComparison.Ordinal);
}
