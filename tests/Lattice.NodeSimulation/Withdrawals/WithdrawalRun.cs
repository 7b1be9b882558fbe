using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Node.Status;
using Lattice.Node.Withdrawals;
using Lattice.NodeSimulation.Applications;
using Lattice.NodeSimulation.Archives;
using Lattice.NodeSimulation.Nodes;
using Lattice.NodeSimulation.Operators;
using Lattice.NodeSimulation.Standbys;
using Lattice.Simulation;

namespace Lattice.NodeSimulation.Withdrawals;

/// <summary>
/// An operator withdraws tokens, and a recovery then returns to a state from before that. The seed chooses the recovery, and the only
/// place that still has the withdrawals.
/// </summary>
internal sealed class WithdrawalRun
{
    private readonly SeededRandom _random;
    private readonly StandbyDefects _defects = new(null);
    private readonly Region _primary;
    private readonly Region _standby;
    private readonly LeakedSecrets _secrets;
    private readonly Recovery _recovery;

    private WithdrawalRun(RunOptions options)
    {
        _random = new SeededRandom(options.Seed);
        _recovery = (Recovery)((ulong)options.Seed % (ulong)Enum.GetValues<Recovery>().Length);
        PooledClock clock = PooledClock.Create();
        (var trace, var coverage) = (new Trace(clock, options.Trace), new Coverage());
        ArchiveKeys keys = _random.Chance(0.5) ? new ArchiveKeys([new byte[ArchiveKeys.KeyBytes]]) : ArchiveKeys.None;
        ClusterProfile profile = NodeRun.DrawProfile(_random.Fork()) with { Nodes = 3, Replicas = 0 };
        trace.Line(0, $"seed {options.Seed}: {_recovery}, {profile}");
        var tokens = new SimulatedTokens(_random.Fork());
        (_primary, _standby) = (CreateSite("A"), CreateSite("B"));
        _secrets = new LeakedSecrets(Cluster, _random.Fork());

        Region CreateSite(string name)
        {
            var cluster = new SimulatedCluster(profile, new FormerFault(null), clock, _random.Fork(), trace, coverage)
            {
                HasOneHistory = false,
            };
            return new Region(name, cluster, new SimulatedBucket(cluster, _random.Fork()), keys, _defects, _random.Fork(), tokens);
        }
    }

    private enum Recovery
    {
        RestoreWithFormerData,
        RestoreWithArchive,
        ElectionWithArchive,
        ElectionWithReturningNode,
        PromotionOfEarlierMoment,
    }

    private SimulatedCluster Cluster => _primary.Cluster;

    private Machine[] Machines => [.. Cluster.Machines];

    /// <summary>Executes the run; never throws because of a failure of the system under test.</summary>
    public static RunReport Execute(RunOptions options)
    {
        var run = new WithdrawalRun(options);
        return run.Cluster.Execute(options.Seed, run.Run);
    }

    private void Run()
    {
        try
        {
            _primary.Start();
            Cluster.Await("the bootstrap", () => new Repairs(Cluster, _primary.Console).RunAsync());
            Cluster.Await("the tokens", () => _secrets.CreateAsync(_primary, node: 1));
            AwaitArchive();
            Action recover = _recovery switch
            {
                Recovery.RestoreWithFormerData or Recovery.RestoreWithArchive => Restore,
                Recovery.ElectionWithArchive or Recovery.ElectionWithReturningNode => ForceElection,
                _ => Promote,
            };
            recover();
            Cluster.Coverage.Count($"withdrawals: {_recovery}");
        }
        finally
        {
            Machines.Concat(_standby.Cluster.Machines).ToList().ForEach(machine => machine.Process?.Die());
        }
    }

    private void Restore()
    {
        var shelf = new BackupShelf(Cluster, _primary.Console.Client, new Bank(_primary.Silos, _random.Fork()), _random.Fork());
        Cluster.Await("a backup", async () =>
        {
            while (shelf.All.Count == 0)
            {
                await shelf.TryTakeAsync(node: null);
                await Cluster.DelayAsync(500);
            }
        });
        Machine asked = _random.Pick(Machines);
        Cluster.Await("the withdrawals", () => _secrets.WithdrawAsync(_primary, asked.Id));
        ArchivedWithdrawals? archived = _recovery == Recovery.RestoreWithArchive ? ReadArchive() : null;
        _primary.Stop();
        _primary.IsCutOff = true;
        foreach (Machine machine in Machines)
        {
            if (archived is not null || machine != asked)
            {
                machine.Wipe();
            }

            new RestoreCommand(_primary.Silos, _random.Fork()) { Archived = archived }.Run(machine, shelf.All[0].File);
        }

        foreach (Machine machine in Machines)
        {
            machine.KeptDown = false;
            Cluster.Clock.After(_random.Between(0, 3 * VirtualClock.Second), () => Cluster.Start(machine));
        }

        Cluster.Await("the restored cluster", () => _secrets.RequireWithdrawnAsync(_primary, Machines));
    }

    private void ForceElection()
    {
        (Machine left, Machine[] lost) = (Machines[0], Machines[1..]);
        Stop(left);
        _primary.IsCutOff = _recovery == Recovery.ElectionWithReturningNode;
        Cluster.Await("the withdrawals", () => _secrets.WithdrawAsync(_primary, lost[0].Id));
        if (!_primary.IsCutOff)
        {
            AwaitArchive();
        }

        Array.ForEach(lost, Stop);
        Start(left);
        Wait(3);
        Task elected = Cluster.Spawn(async () =>
        {
            while (!left.Process!.Core.Replicas.All(replica => replica.Status.Leader == left.Id))
            {
                await _primary.Console.StartAsync(OperationKind.TransferLeadership, left.Id);
                await Cluster.DelayAsync(3_000);
            }
        });
        if (_recovery == Recovery.ElectionWithReturningNode)
        {
            Cluster.Await("the election", () => elected);
            Cluster.Await("other changes of tokens", () => _secrets.ChangeAfterRecoveryAsync(_primary, left.Id));

            // It stops when it meets the new history, because it has writes that the cluster lacks.
            Cluster.Abandon = (machine, _) => Stop(machine);
            Start(lost[0]);
            Wait(2);
        }

        Cluster.Await("the forced cluster", () => Task.WhenAll(elected, _secrets.RequireWithdrawnAsync(_primary, [left])));
    }

    private void Promote()
    {
        (_standby.Source, _standby.Delay) = (_primary.Target, TimeSpan.FromMinutes(2));
        _standby.Start();
        AwaitUntil("the first snapshot", () => _standby.Standbys.Count(node => node.IsPromotable) == _standby.Cluster.Machines.Count);
        ulong beforeMs = _primary.LatestMs;
        AwaitUntil("a later time on all nodes", () => _primary.EarliestMs > beforeMs + 1_000);
        Cluster.Await("the withdrawals", () => _secrets.WithdrawAsync(_primary, node: 1));
        AwaitArchive();
        if (_random.Chance(0.5))
        {
            _primary.Stop();
        }

        var command = new PromoteCommand(_standby, _defects, _random.Fork()) { AtMs = beforeMs, Primary = _primary };
        Cluster.Await("the promoted cluster", () =>
            Task.WhenAll(command.RunAsync(), _secrets.RequireWithdrawnAsync(_standby, [.. _standby.Cluster.Machines]))
        );
    }

    private ArchivedWithdrawals ReadArchive()
    {
        AwaitArchive();
        var root = new ArchiveRoot(new ObjectStore(_primary.Target.Connect(process: null), Cluster.Clock, default), () => _primary.Keys);
        ArchivedWithdrawals? found = null;
        Cluster.Await("the archived withdrawals", async () => found = await ArchivedWithdrawals.ReadAsync(root, Cluster.Catalog.ClusterId));
        return found!;
    }

    private void AwaitArchive()
    {
        ulong nowMs = _primary.LatestMs;
        AwaitUntil("the archive", () => _primary.Silos.Running.Any(node => node.Get<ArchiveState>().NewestMs >= nowMs));
    }

    private void AwaitUntil(string what, Func<bool> holds) => Cluster.Await(what, async () =>
        {
            while (!holds())
            {
                await Cluster.DelayAsync(200);
            }
        });

    private void Start(Machine machine)
    {
        machine.KeptDown = false;
        Cluster.Start(machine);
    }

    private void Stop(Machine machine)
    {
        machine.KeptDown = true;
        Cluster.PowerLost(machine, "in a disaster");
    }

    private void Wait(int seconds) => Cluster.Clock.RunUntil(Cluster.Clock.Now + (seconds * VirtualClock.Second));
}
