using Lattice.Core.Hosting;
using Lattice.Core.Tracing;
using Lattice.Node.Hosting;
using Lattice.Node.Operations;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Calls;

/// <summary>Injects faults into this node for drills, if its configuration allows it.</summary>
internal sealed partial class FaultInjectionService(
    NodeInfo node,
    ReplicaHost host,
    IEtcdHost etcd,
    AuditTrail audit,
    TimeProvider time,
    ILogger<FaultInjectionService> logger
)
{
    private const string EtcdDrill = "etcd";

    /// <summary>Injects a fault.</summary>
    /// <param name="kind">Kind of fault.</param>
    /// <param name="group">Group id.</param>
    /// <param name="who">Caller, for the audit trail.</param>
    public async ValueTask<DrillReply> RunAsync(string kind, uint group, string who)
    {
        var asked = new AuditEvent(time.GetUtcNow(), who, $"drill {node.Node} {kind} --group {group}", "began", "", Guid.NewGuid());
        if (Refusal(kind, group, who) is { } refusal)
        {
            _ = audit.NoteAsync(asked with { Event = "refused", Detail = refusal });
            return new DrillReply(false, refusal);
        }

        // Recorded first because the fault may stop the node before it can record the result.
        _ = audit.NoteAsync(asked);
        LogDrill(kind, group, who);
        string? done =
            !kind.Equals(EtcdDrill, StringComparison.OrdinalIgnoreCase)
                ? await host.Administration.InjectFaultAsync(Enum.Parse<FaultKind>(kind, ignoreCase: true), group)
            : etcd.FlipBit() ? "a bit of the first etcd key's value was flipped in memory"
            : null;
        if (done is null)
        {
            string nothing = $"Group {group} of node {node.Node} has no data for this fault yet: write some records first.";
            _ = audit.NoteAsync(asked with { At = time.GetUtcNow(), Event = "failed", Detail = nothing });
            return new DrillReply(false, nothing);
        }

        // Only the caller learns the key of the record.
        _ = audit.NoteAsync(asked with { At = time.GetUtcNow(), Event = "done" });
        return new DrillReply(true, $"Node {node.Node}, group {group}: {done}.");
    }

    /// <summary>Returns why a drill is rejected; null if it is permitted.</summary>
    private string? Refusal(string kind, uint group, string who)
    {
        if (!node.Settings.Verification.AllowDrills)
        {
            LogRefused(kind, group, who);
            return $"Node {node.Node} does not allow drills: they inject real faults and stop the node. "
                + "On a test cluster, set [verification] allow_drills = true in its configuration and restart it.";
        }

        string[] kinds = [.. Enum.GetNames<FaultKind>().Select(name => name.ToLowerInvariant()), EtcdDrill];
        if (!kinds.Contains(kind, StringComparer.OrdinalIgnoreCase))
        {
            return $"There is no drill '{kind}'; valid kinds are {string.Join(", ", kinds)}. Nothing was done.";
        }

        if (host.StatusOf(group) is null)
        {
            return $"Node {node.Node} has no group {group}. Nothing was done.";
        }

        return null;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Drill {Kind} in group {Group}, requested by {Who}")]
    private partial void LogDrill(string kind, uint group, string who);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Drill {Kind} in group {Group}, requested by {Who}, was denied: [verification] allow_drills is false"
    )]
    private partial void LogRefused(string kind, uint group, string who);
}
