using Lattice.Grains.Access;
using Lattice.Grains.Placement;
using Lattice.Node.Calls;
using Lattice.Node.Hosting;
using Lattice.Node.Routing;
using Lattice.Node.Status;
using Lattice.Node.Telemetry;
using Lattice.Node.Verifiers;
using Orleans.Concurrency;

namespace Lattice.Grains;

[StatelessWorker]
[Reentrant]
[LocalLookup]
internal sealed class NodeGrain(
    NodeInfo info,
    TopologySource topology,
    StatusCollector statuses,
    TraceCollector traces,
    IncidentCollector incidents,
    NodeRelay relay
) : Grain, INodeGrain
{
    public ValueTask<int> Id() => new(info.Node);

    public ValueTask<ClusterStatus> Status(int timeoutMs) => new(statuses.GetAsync(timeoutMs));

    public ValueTask<ClusterTopology> Topology() => new(topology.Get(isCurrent: false));

    public ValueTask<TraceStory> Trace(int node, uint? group, int last, int timeoutMs) =>
        new(traces.GetStoryAsync(node, group, last, timeoutMs));

    public ValueTask<bool> Stop(int node) => new(relay.StopAsync(node));

    public ValueTask<DrillReply> Drill(int node, string kind, uint group, string who) =>
        new(relay.DrillAsync(node, kind, group, CallerContext.Describe(who)));

    public ValueTask<VerifyProgress> Verify(int node, bool begin) => new(relay.VerifyAsync(node, begin));

    public ValueTask<IncidentHistory> Incidents() => new(incidents.AskAsync());

    public ValueTask<BackupTicket> BackupOpen(int node, Guid id, string who) =>
        new(relay.OpenBackupAsync(node, id, CallerContext.Describe(who), groups: null));

    public ValueTask<BackupTicket> BackupOpenGroups(int node, Guid id, string who, uint[] groups) =>
        new(relay.OpenBackupAsync(node, id, CallerContext.Describe(who), groups));

    public ValueTask<BackupPart> BackupRead(int node, Guid id, long number) => new(relay.ReadBackupAsync(node, id, number));

    public ValueTask BackupClose(int node, Guid id, bool isWhole) => new(relay.CloseBackupAsync(node, id, isWhole));
}
