using Lattice.Grains.Access;
using Lattice.Grains.Placement;
using Lattice.Node.Calls;
using Lattice.Node.Hosting;
using Orleans.Concurrency;

namespace Lattice.Grains;

[StatelessWorker]
[Reentrant]
[LocalLookup]
internal sealed class NodeGrain(NodeInfo info, IClusterCalls cluster) : Grain, INodeGrain
{
    public ValueTask<int> Id() => new(info.Node);

    public ValueTask<ClusterStatus> Status(int timeoutMs) => new(cluster.GetStatusAsync(timeoutMs));

    public ValueTask<ClusterTopology> Topology() => new(cluster.GetBootstrapTopology());

    public ValueTask<TraceStory> Trace(int node, uint? group, int last, int timeoutMs) =>
        new(cluster.GetTraceAsync(node, group, last, timeoutMs));

    public ValueTask<bool> Stop(int node) => new(cluster.StopAsync(node));

    public ValueTask<DrillReply> Drill(int node, string kind, uint group, string who) =>
        new(cluster.DrillAsync(node, kind, group, CallerContext.Describe(who)));

    public ValueTask<VerifyProgress> Verify(int node, bool begin) => new(cluster.VerifyAsync(node, begin));

    public ValueTask<IncidentHistory> Incidents() => new(cluster.GetIncidentsAsync());

    public ValueTask<BackupTicket> BackupOpen(int node, Guid id, string who) =>
        new(cluster.OpenBackupAsync(node, id, CallerContext.Describe(who), groups: null));

    public ValueTask<BackupTicket> BackupOpenGroups(int node, Guid id, string who, uint[] groups) =>
        new(cluster.OpenBackupAsync(node, id, CallerContext.Describe(who), groups));

    public ValueTask<BackupPart> BackupRead(int node, Guid id, long number) => new(cluster.ReadBackupAsync(node, id, number));

    public ValueTask BackupClose(int node, Guid id, bool isWhole) => new(cluster.CloseBackupAsync(node, id, isWhole));
}
