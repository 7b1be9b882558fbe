using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Node.Status;
using Lattice.NodeSimulation.Nodes;

namespace Lattice.NodeSimulation.Checks;

/// <summary>Probes all nodes: one that is ready votes in the system group, and when it first is, in all its groups.</summary>
internal sealed class ReadinessCheck(Silos silos)
{
    private const long Interval = 200 * VirtualClock.Millisecond;

    private readonly HashSet<SimulatedNode> _wereReady = [];

    public void Start() => silos.Cluster.Clock.After(Interval, () =>
        {
            foreach (SimulatedNode node in silos.Running.Where(node => !node.Process.Paused))
            {
                _ = silos.Cluster.Spawn(() => ProbeAsync(node));
            }

            Start();
        });

    private static IEnumerable<uint> GroupsWithoutVote(SimulatedNode node) =>
        node
            .Host.Catalog.Groups.Select(group => group.Id)
            .Where(group => node.Host.Catalog.IsOn(group, node.Id))
            .Prepend(SystemCatalog.Group)
            .Where(group => node.Host.StatusOf(group)?.Role is null or RaftRole.Learner or RaftRole.Recovering or RaftRole.Removed);

    private async Task ProbeAsync(SimulatedNode node)
    {
        // A vote may be lost or given during the probe.
        uint[] before = [.. GroupsWithoutVote(node)];
        if (await node.Get<Readiness>().FindObstacleAsync() is not null || !node.Process.Alive)
        {
            return;
        }

        bool isFirst = _wereReady.Add(node);
        silos.Cluster.Coverage.Count("checks: nodes became ready", isFirst ? 1 : 0);
        if (
            before.Intersect(GroupsWithoutVote(node)).Where(group => isFirst || group == SystemCatalog.Group).ToArray() is [var lacking, ..]
        )
        {
            throw new SimulationFailure(
                $"Node {node.Id} is ready, and has no vote in group {lacking}: it is {node.Host.StatusOf(lacking)?.Role}."
            );
        }
    }
}
