using Lattice.Core.Catalog;
using Lattice.Simulation;

namespace Lattice.NodeSimulation.Scale;

/// <summary>
/// Checks what only a large cluster shows: the messages of an idle node, the loss of a zone, and the time to repair a lost node. Each
/// check compares two clusters, and counts its figures as coverage.
/// </summary>
internal sealed class ScaleRun(int nodes, RunOptions options)
{
    private const int LostNode = 7;

    // With 60 nodes, the zone of the lost node has 19 others.
    private const int NodesPerSpeedUp = 12;

    // Verifiers compare each group at intervals, so the rates of two short periods differ a little.
    private const double IdleTolerance = 1.1;

    private static readonly TimeSpan ReplaceAfter = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan IdlePeriod = TimeSpan.FromSeconds(10);

    // The groups are small. Slow steps make a copy take seconds, so that it outweighs the decision.
    private static readonly TimeSpan CopyStep = TimeSpan.FromSeconds(1);

    private readonly Coverage _coverage = new();
    private TimeSpan _virtualTime;
    private long _events;

    public RunReport Execute()
    {
        string? failure = null;
        try
        {
            Compare();
        }
        catch (SimulationFailure e)
        {
            failure = e.InnerException is { } inner ? $"{e.Message}{Environment.NewLine}{inner}" : e.Message;
        }

        return new RunReport(options.Seed, failure, 0, _virtualTime, _events, _coverage);
    }

    private void Compare()
    {
        int fewerNodes = nodes / 2;
        (double idleOfFewer, double idle) = (0, 0);
        (TimeSpan together, TimeSpan inTurn) = (default, default);
        Run(fewerNodes, TimeSpan.Zero, cluster => idleOfFewer = MeasureIdleMessages(cluster));
        Run(nodes, TimeSpan.Zero, cluster =>
        {
            idle = MeasureIdleMessages(cluster);
            inTurn = RepairOneAtATime(cluster);
        });
        Run(nodes, ReplaceAfter, cluster =>
        {
            together = RepairWithBalancer(cluster);
            LoseZone(cluster);
        });

        // The messages of a node go to the other nodes.
        if (idle / (nodes - 1) > IdleTolerance * idleOfFewer / (fewerNodes - 1))
        {
            throw new SimulationFailure(
                $"An idle node sends {idle:0} messages a second among {nodes}, and {idleOfFewer:0} among {fewerNodes}."
            );
        }

        if (inTurn < together * nodes / NodesPerSpeedUp)
        {
            throw new SimulationFailure(
                $"The repair takes {together.TotalSeconds:0} s, and {inTurn.TotalSeconds:0} s with one move at a time."
            );
        }
    }

    private void Run(int size, TimeSpan replaceAfter, Action<ZonedCluster> scenario)
    {
        var cluster = new ZonedCluster(size, replaceAfter, options, _coverage);
        cluster.Run(scenario);
        _virtualTime += cluster.Now;
        _events += cluster.Cluster.Clock.Executed;
    }

    /// <summary>Returns the messages a second of an average node. Each Raft message counts, also if it shares a frame.</summary>
    private double MeasureIdleMessages(ZonedCluster zoned)
    {
        long sent = 0;
        int size = zoned.Cluster.Machines.Count;
        zoned.Wait(IdlePeriod);
        zoned.Cluster.Network.Sent = _ => sent++;
        zoned.Wait(IdlePeriod);
        zoned.Cluster.Network.Sent = null;
        double rate = sent / IdlePeriod.TotalSeconds / size;
        _coverage.Count($"scale: messages a second of an idle node among {size}", (long)rate);
        return rate;
    }

    private TimeSpan RepairOneAtATime(ZonedCluster zoned)
    {
        GroupRecord[] groups = LoseNode(zoned);
        int[] zone = [.. zoned.Cluster.Machines.Select(m => m.Id).Where(id => id != LostNode && IsInZoneOfLostNode(id))];

        // The elections are over, as they are when the balancer begins.
        zoned.Wait(ReplaceAfter);
        TimeSpan began = zoned.Now;
        foreach ((int number, GroupRecord group) in groups.Index())
        {
            zoned.Cluster.Await("a move", () => zoned.Console.MoveGroupAsync(group.Id, LostNode, zone[number % zone.Length]));
        }

        zoned.WaitUntil("the repair", zoned.AreAllComplete);
        return Report("one move at a time", zoned.Now - began);
    }

    private TimeSpan RepairWithBalancer(ZonedCluster zoned)
    {
        _coverage.Count("scale: replicas of the lost node", LoseNode(zoned).Length);
        TimeSpan began = zoned.Now + ReplaceAfter;
        zoned.WaitUntil("the repair", zoned.AreAllComplete);
        return Report("the balancer", zoned.Now - began);
    }

    private static GroupRecord[] LoseNode(ZonedCluster zoned)
    {
        zoned.CountInEveryGroup(expected: 1);
        zoned.Cluster.Machines.ToList().ForEach(machine => machine.CopyStepTime = (long)CopyStep.TotalMicroseconds);
        GroupRecord[] groups = [.. zoned.Cluster.Catalog.Groups.Where(group => group.Nodes.Contains(LostNode))];
        zoned.Lose(LostNode);
        return groups;
    }

    /// <summary>Loses the zone of the system group's leader, beside the node that is lost already.</summary>
    private void LoseZone(ZonedCluster zoned)
    {
        zoned.Cluster.LeaderOf(SystemCatalog.Group, out int leader);
        IEnumerable<Machine> zone = zoned.Cluster.Machines.Where(m =>
            !m.KeptDown && ZonedCluster.ZoneOf(m.Id) == ZonedCluster.ZoneOf(leader)
        );
        zoned.Lose([.. zone.Select(machine => machine.Id)]);
        TimeSpan began = zoned.Now;
        zoned.CountInEveryGroup(expected: 2);
        _coverage.Count("scale: ms until every group has written after the loss of a zone", (long)(zoned.Now - began).TotalMilliseconds);
        zoned.WaitUntil("a leader of the system group", () => zoned.Cluster.LeaderOf(SystemCatalog.Group, out _) is not null);
    }

    private static bool IsInZoneOfLostNode(int node) => ZonedCluster.ZoneOf(node) == ZonedCluster.ZoneOf(LostNode);

    private TimeSpan Report(string method, TimeSpan took)
    {
        _coverage.Count($"scale: ms for the repair with {method}", (long)took.TotalMilliseconds);
        return took;
    }
}
