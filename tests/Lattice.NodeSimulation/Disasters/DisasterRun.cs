using System.Text;
using Lattice.Core.Replay;
using Lattice.Core.Replication;
using Lattice.NodeSimulation.Applications;
using Lattice.NodeSimulation.Archives;
using Lattice.NodeSimulation.Nodes;
using Lattice.NodeSimulation.Operators;
using Lattice.Silo.Status;
using Lattice.Simulation;

namespace Lattice.NodeSimulation.Disasters;

/// <summary>
/// One cluster of whole nodes through several disasters. After each, every acknowledged write has to be in the cluster, or in the export
/// of a node that has kept its data. A node that knew of the new history may only have acknowledged writes that the cluster has, unless
/// it is of a majority that has gone on.
/// </summary>
internal sealed class DisasterRun
{
    private const int Disasters = 2;

    private readonly SeededRandom _random;
    private readonly SimulatedCluster _cluster;
    private readonly Silos _silos;
    private readonly SimulatedArchive? _archive;
    private readonly OperatorConsole _console;
    private readonly Writers _writers;
    private readonly HashSet<string> _exported = [];
    private readonly bool _compacts;

    private DisasterRun(RunOptions options)
    {
        _random = new SeededRandom(options.Seed);
        PooledClock clock = PooledClock.Create();
        var trace = new Trace(clock, options.Trace);
        ClusterProfile profile = NodeRun.DrawProfile(_random.Fork());
        trace.Line(0, $"seed {options.Seed}: {profile}");
        _cluster = new SimulatedCluster(profile, new FormerFault(options.Break), clock, _random.Fork(), trace, new Coverage())
        {
            HasOneHistory = false,
        };
        _compacts = options.Seed % 4 == 0;
        _archive = options.Seed % 2 == 1 ? new SimulatedArchive(_cluster, profile.ClockSkew, _random.Fork()) : null;
        _silos = new Silos(_cluster, _random.Fork()) { Archive = _archive is null ? null : _archive.PolicyOf };
        _console = new OperatorConsole(_silos, _random.Fork());
        _writers = new Writers(_silos, _random.Fork());
    }

    /// <summary>Executes the run; never throws because of a failure of the system under test.</summary>
    public static RunReport Execute(RunOptions options)
    {
        var run = new DisasterRun(options);
        return run._cluster.Execute(options.Seed, run.Run);
    }

    private void Run()
    {
        _cluster.StartAll();
        _cluster.Await("the bootstrap", () => new Repairs(_cluster, _console).RunAsync());
        if (_archive is not null)
        {
            _cluster.Await("a timeline of the archive", _archive.BeginAsync);
        }

        for (int i = 0; i < Disasters; i++)
        {
            using var stop = new CancellationTokenSource();
            CancellationToken stopped = stop.Token;
            Task writing = _cluster.Spawn(() => _writers.RunAsync(stopped));
            var disaster = new Disaster(_silos, _writers, _random.Fork())
            {
                Restore = _cluster.Profile.Replicas == 0 && _random.Chance(0.4) ? PrepareRestore() : null,
                Compacts = _compacts,
                WaitForArchive = _archive is null ? null : _archive.WaitForRecoveryAsync,
            };
            _cluster.Await("the disaster", disaster.RunAsync);
            stop.Cancel();
            _cluster.Await("the repair", () => Task.WhenAll(writing, RepairAsync(disaster)));
            _cluster.Await("the check", () => CheckAsync(disaster));
        }
    }

    private Action<Machine> PrepareRestore()
    {
        var shelf = new BackupShelf(_cluster, _console.Client, new Bank(_silos, _random.Fork()), _random.Fork());
        _cluster.Await("a backup", async () =>
        {
            while (shelf.All.Count == 0)
            {
                await shelf.TryTakeAsync(node: null);
                await _cluster.DelayAsync(500);
            }
        });
        _cluster.Coverage.Count("histories: disasters with a restore");
        return machine => new RestoreCommand(_silos, _random.Fork()).Run(machine, shelf.All[0].File);
    }

    /// <summary>The operator follows the messages of the nodes that do not start, and repeats an election that was not completed.</summary>
    private async Task RepairAsync(Disaster disaster)
    {
        var rivals = new RivalHistories(_cluster);
        for (int looks = 1; ; looks++)
        {
            _cluster.Machines.Where(machine => machine.IsAbandoned).ToList().ForEach(ExportAndEmpty);
            ClusterView view = await _console.StatusAsync();

            // With that broken rule, Raft unites nodes of different histories, which still refuse each other's calls for the status.
            bool isUnited = !_cluster.Break.NamesHistory && view.HasMajority && looks > 40;
            if ((view.Health == ClusterHealth.Healthy || isUnited) && !await _console.IsBusyAsync())
            {
                return;
            }

            _cluster.Trace.Line(0, $"OPERATOR sees {view.Health}: {string.Join(" ", view.Problems)}");
            Array.ForEach(rivals.ChooseLosers(view), BackUpAndEmpty);
            if (!view.HasMajority && looks % 40 == 0)
            {
                _cluster.Coverage.Count("repairs: elections forced");
                await _console.CancelAllAsync();
                await disaster.TryForceAsync(_random.Pick(_cluster.Machines));
            }

            await _cluster.DelayAsync(500);
        }
    }

    private void ExportAndEmpty(Machine machine)
    {
        machine.Power.TurnOn();
        machine.Power.Disarm();
        using (var data = AbandonedData.Open(_cluster.OptionsOf(machine), machine.Disk, machine.Store.Open))
        {
            _exported.UnionWith(data.LaterRecords().Select(found => Encoding.UTF8.GetString(found.Key.Span)));
        }

        Empty(machine);
    }

    private void BackUpAndEmpty(Machine machine)
    {
        ICollection<Replica> replicas = machine.Process!.Core.Replicas;
        IEnumerable<string> keys = _writers.Acknowledged.Select(write => write.Key);
        _exported.UnionWith(keys.Where(key => replicas.Any(replica => replica.Loop.State.Get(key) is not null)));
        machine.KeptDown = true;
        _cluster.ProcessDied(machine, "stopped by the operator");
        Empty(machine);
    }

    private void Empty(Machine machine)
    {
        _cluster.Trace.Line(machine.Id, $"OPERATOR has saved its records, and empties it");
        machine.ProcessDied();
        machine.Wipe();
        machine.KeptDown = false;
        _cluster.Clock.After(0, () => _cluster.Start(machine));
    }

    private async Task CheckAsync(Disaster disaster)
    {
        HashSet<string> stored = await _writers.ReadKeysAsync();
        List<AcknowledgedWrite> lost = [.. _writers.Acknowledged.Where(write => !stored.Contains(write.Key))];

        // These come first, because a node that goes on serving has usually lost earlier writes too, which would hide them.
        foreach (AcknowledgedWrite write in lost)
        {
            if (write.SentAt >= disaster.KnowsSince.GetValueOrDefault(write.Node, long.MaxValue))
            {
                throw new SimulationFailure($"Node {write.Node} knew of the new history, and has acknowledged {write.Key}, which is lost.");
            }
        }

        foreach (AcknowledgedWrite write in lost)
        {
            if (!_exported.Contains(write.Key))
            {
                throw new SimulationFailure($"Node {write.Node} has acknowledged {write.Key}, and no node has kept a copy.");
            }

            _cluster.Coverage.Count("histories: acknowledged writes that only an export has");
        }

        _writers.Acknowledged.RemoveAll(write => !stored.Contains(write.Key));
        if (_archive is not null)
        {
            await _archive.CheckLatestAsync(_silos.Running.First().Host.HistoryId);
        }
    }
}
