using Lattice.Archive.Backups;
using Lattice.Client;
using Lattice.Client.Core.Groups;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Node.Backup;
using Lattice.NodeSimulation.Applications;
using Lattice.Simulation.Clients;

namespace Lattice.NodeSimulation.Operators;

/// <summary>Takes backups of nodes and of the cluster with the code of <c>lattice backup</c>, and keeps them.</summary>
internal sealed class BackupShelf(SimulatedCluster cluster, LatticeClient client, Bank bank, SeededRandom random)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    public List<Backup> All { get; } = [];

    /// <inheritdoc cref="Backup.History"/>
    public int History { get; set; }

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await TryTakeAsync(random.Chance(0.4) ? null : random.Pick(cluster.Machines).Id);
            await cluster.DelayAsync(random.Exponential(500));
        }
    }

    /// <param name="node">Null for a backup of the cluster.</param>
    public async Task TryTakeAsync(int? node)
    {
        Contents before = bank.Acknowledged;
        ILookup<uint, long> applied = cluster
            .Machines.Where(machine => machine is { IsStranger: false, Process.Alive: true })
            .SelectMany(machine => machine.Process!.Core.Replicas)
            .ToLookup(replica => replica.Group, replica => (long)replica.Status.Applied.Index);
        NodeProcess[] strangers = [.. cluster.Machines.Where(m => m.IsStranger).Select(m => m.Process).OfType<NodeProcess>()];
        await using var sources = new BackupSources(client, OperatorConsole.Who);
        try
        {
            await (
                ((FormerFault)cluster.Break).SkipsBarrier
                    ? sources.OpenAsync(node, Timeout, default)
                    : sources.TakeAsync(node, Timeout, default)
            );
            if (sources.Doubts != BackupDoubts.None)
            {
                cluster.Coverage.Count("backups: in doubt");
                return;
            }

            var output = new MemoryOutput();
            var run = new BackupRun("memory", () => output, CancellationToken.None) { Node = node, Background = new PooledWork() };
            BackupManifest manifest = (await run.StoreAsync(sources)).Manifest;
            CheckOrigin(manifest, strangers);
            long lag = manifest.Groups.Sum(g => applied[g.Group].Select(index => index - (long)g.AppliedIndex).Append(0).Max());
            All.Add(new Backup(manifest, output.Finish(), new Period(before, bank.Sent), History) { Lag = lag, Catalog = cluster.Catalog });
            cluster.Coverage.Count($"backups: of {(node is null ? "the cluster" : "a node")}");
            cluster.Trace.Line(0, $"OPERATOR has {All[^1]}");
        }
        catch (Exception e) when (ClusterTasks.IsExpected(e))
        {
            if (e.InnerException is BackupDamagedException damage)
            {
                throw new SimulationFailure($"A backup fails its own check: {damage.Message}");
            }

            cluster.Coverage.Count("backups: failed");
            cluster.Trace.Line(0, $"a backup fails: {e.Message}");
        }
    }

    /// <summary>
    /// Returns a backup of the cluster from before one of its groups got further slots, and a node without that group. If only that node
    /// is restored from a later backup, the catalog assigns slots to a group that lacks them.
    /// </summary>
    public (Backup Early, int Outsider)? FindBackupBeforeMove()
    {
        SystemCatalog now = cluster.Catalog;
        foreach (Backup early in All.Where(backup => backup.History == History && backup.Manifest.IsOfCluster))
        {
            SystemCatalog then = early.Catalog;
            IEnumerable<uint> grown = Enumerable
                .Range(0, WireFormat.Slots)
                .Where(slot => now.GroupOf(slot) != then.GroupOf(slot))
                .Select(slot => now.GroupOf(slot) ?? uint.MaxValue)
                .Where(group => group <= then.Groups.Length)
                .Distinct();
            foreach (uint group in grown)
            {
                if (cluster.Machines.FirstOrDefault(m => !now.IsOn(group, m.Id) && !then.IsOn(group, m.Id)) is { } outsider)
                {
                    return (early, outsider.Id);
                }
            }
        }

        return null;
    }

    /// <summary>A replica that the cluster has not accepted since a wrong restore still has the data of another history.</summary>
    private static void CheckOrigin(BackupManifest manifest, NodeProcess[] strangers)
    {
        foreach (BackupManifestGroup group in manifest.Groups)
        {
            int node = group.Node ?? manifest.Node;
            NodeProcess? stranger = Array.Find(strangers, process => process.Alive && process.Machine.Id == node);
            if (stranger?.Core.Find(group.Group)?.Status.Role == RaftRole.Recovering)
            {
                throw new SimulationFailure(
                    $"A backup without doubts has group {group.Group} of node {node}, which is of another history."
                );
            }
        }
    }
}
