using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Threading;
using Lattice.Node.Hosting;
using Lattice.Node.Routing;
using Lattice.Node.Status;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Tokens;

/// <summary>
/// Records in the system group that the cluster requires tokens or TLS. A requirement begins when every node has the setting, so that one
/// node cannot lock the others out. It ends when no node has it, which they can only do with <c>allow_downgrade</c>.
/// </summary>
internal sealed partial class ProtectionRecorder(
    NodeInfo self,
    ReplicaHost host,
    ProtectionGuard guard,
    StatusCollector statuses,
    SystemRecordStore records,
    BackgroundTimeProvider time,
    ILogger<ProtectionRecorder> logger
) : PeriodicService(Interval, time, logger)
{
    private const int StatusTimeoutMs = 1000;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        guard.StopIfUnprotected();

        SystemValue record = host.Protections;
        string[] required = Protection.Decode(record);
        string[] own = [.. Protection.Remembered.Intersect(self.Protections)];
        if (host.LeaderOf(SystemCatalog.Group) != self.Node || !host.Catalog.IsBootstrapped || own.SequenceEqual(required))
        {
            return;
        }

        // Nodes with and without TLS do not connect, so an answer shows that a node agrees on it.
        IReadOnlyList<NodeStatus> nodes = (await statuses.GetAsync(StatusTimeoutMs)).Nodes;
        bool hasTokens = own.Contains(Protection.Tokens);
        if (!nodes.All(node => node.Reachable && hasTokens == (node.TokensFingerprint.Length > 0)))
        {
            return;
        }

        SystemWrite write = await records.WriteAsync(SystemValue.ProtectionsKey, record.Revision, Protection.Encode(own), Interval);
        if (write.Outcome == SystemWriteOutcome.Done)
        {
            LogRecorded(own.Length == 0 ? "no setting" : string.Join(" and ", own));
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "From now on, the cluster requires {Settings} in [security] of every node")]
    private partial void LogRecorded(string settings);
}
