using Lattice.Grains;
using Lattice.Node.Operations;
using Lattice.Node.Verifiers;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Divergences;

/// <summary>Reports a divergence that was cleared while this node was stopped: to the log, the audit log and the verifiers.</summary>
internal sealed partial class ClearedDivergenceReporter(
    NodeSettings settings,
    AuditTrail audit,
    HaltNotices halts,
    ILogger<ClearedDivergenceReporter> logger
) : BackgroundService
{
    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (ClearedDivergence.Read(settings) is not { } cleared)
        {
            return;
        }

        LogCleared(cleared.Id, cleared.Who, cleared.At);
        halts.Add(
            new Incident
            {
                Id = cleared.Id,
                At = cleared.FoundAt,
                Group = cleared.Group,
                Kind = IncidentKind.Halt,
                Nodes = [settings.Node],
                Index = cleared.Index,
                Check = cleared.Check,
                Message = cleared.Message,
                Class = cleared.Class,
                RootCause = cleared.RootCause,
                Confidence = cleared.Confidence,
                Report = cleared.Report,
            }
        );

        // If the audit log is unavailable, the file stays for the next start.
        if (
            await audit
                .NoteAsync(
                    new AuditEvent(
                        cleared.At,
                        cleared.Who,
                        $"clear-divergence {settings.Node}",
                        "done",
                        $"{cleared.Id}: {cleared.Message}",
                        Guid.Empty
                    )
                )
                .ConfigureAwait(false)
        )
        {
            ClearedDivergence.Remove(settings);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The divergence {Id} of this node was cleared by {Who} at {At:u}. The node copies all data from the other nodes"
    )]
    private partial void LogCleared(string id, string who, DateTimeOffset at);
}
