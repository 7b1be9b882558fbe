using System.Buffers;
using Lattice.Cli;
using Lattice.Cli.Backup;
using Lattice.Client;
using Lattice.Client.Groups;
using Lattice.NodeSimulation.Applications;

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

            var file = new ArrayBufferWriter<byte>();
            await sources.CopyAsync(bytes => file.Write(bytes), CancellationToken.None);
            sources.Stored();
            BackupManifest manifest = sources.Describe();
            long lag = manifest.Groups.Sum(g => applied[g.Group].Select(index => index - (long)g.AppliedIndex).Append(0).Max());
            All.Add(new Backup(manifest, file.WrittenSpan.ToArray(), new Period(before, bank.Sent), History) { Lag = lag });
            cluster.Coverage.Count($"backups: of {(node is null ? "the cluster" : "a node")}");
            cluster.Trace.Line(0, $"OPERATOR has {All[^1]}");
        }
        catch (Exception e) when (e is CommandFailedException || ClusterTasks.IsExpected(e))
        {
            cluster.Coverage.Count("backups: failed");
            cluster.Trace.Line(0, $"a backup fails: {e.Message}");
        }
    }
}
