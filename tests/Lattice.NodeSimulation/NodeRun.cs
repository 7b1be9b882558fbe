using Lattice.Archive.Backups;
using Lattice.Core.Upgrade;
using Lattice.Node.Status;
using Lattice.NodeSimulation.Applications;
using Lattice.NodeSimulation.Archives;
using Lattice.NodeSimulation.Checks;
using Lattice.NodeSimulation.Nodes;
using Lattice.NodeSimulation.Operators;
using Lattice.Simulation;
using Lattice.Simulation.Faults;

namespace Lattice.NodeSimulation;

/// <summary>
/// One cluster of whole nodes through two histories. In each, applications, operations, backups and faults overlap. Then the operator
/// repairs the cluster, which must have lost nothing, and restores all nodes. With odd seeds, the cluster has an archive. Four of
/// five seeds have tokens, and a third has corruptions in place of restores of single nodes.
/// </summary>
internal sealed class NodeRun
{
    private const int Histories = 2;

    private readonly SeededRandom _random;
    private readonly SimulatedCluster _cluster;
    private readonly Silos _silos;
    private readonly SimulatedArchive? _archive;
    private readonly Bank _bank;
    private readonly OperatorConsole _console;
    private readonly BackupShelf _shelf;
    private readonly Repairs _repairs;
    private readonly RestoreCommand _restore;
    private readonly Guests? _guests;
    private readonly Disturbances _faults;
    private readonly CorruptionCheck? _corruptions;
    private readonly UpgradeOperator? _upgrade;

    private NodeRun(RunOptions options, bool triesArchive)
    {
        // Its cluster runs without the thread pool, so not during a run.
        BackupFile foreign = ForeignBackup.With(options.Break);
        _random = new SeededRandom(options.Seed);
        PooledClock clock = PooledClock.Create();
        var trace = new Trace(clock, options.Trace);
        ClusterProfile profile = DrawProfile(_random.Fork());
        trace.Line(0, $"seed {options.Seed}: {profile}");
        _cluster = new SimulatedCluster(profile, new FormerFault(options.Break), clock, _random.Fork(), trace, new Coverage());
        _archive =
            triesArchive || options.Seed % 2 == 1
                ? new SimulatedArchive(_cluster, profile.ClockSkew, new SeededRandom(~options.Seed))
                : null;
        _silos = new Silos(_cluster, _random.Fork())
        {
            Archive = _archive is null ? null : _archive.PolicyOf,
            Tokens = options.Seed % 5 == 0 ? null : new SimulatedTokens(_random.Fork()),
            Rebuilding = _cluster.Machines.Where(_ => _random.Chance(0.7)).Select(machine => machine.Id).ToHashSet(),
        };
        _bank = new Bank(_silos, _random.Fork());
        _console = new OperatorConsole(_silos, _random.Fork());
        _shelf = new BackupShelf(_cluster, _console.Client, _bank, _random.Fork());
        _repairs = new Repairs(_cluster, _console);
        _restore = new RestoreCommand(_silos, _random.Fork());
        _guests = _silos.Tokens is null ? null : new Guests(_silos, _console.Client.Administration, _random.Fork());

        // A corrupted node and one with a wrong backup could be a majority.
        bool corrupts = options.Seed % 3 == 1;
        _corruptions = corrupts ? new CorruptionCheck(_cluster) : null;
        _faults = new Disturbances(
            _cluster,
            corrupts ? CorruptionFaults.All : new NodeRestores(_shelf, foreign, _restore).Faults,
            _random.Fork(),
            triesArchive
        )
        {
            // Many corruptions find no target.
            ShareOfBadNodes = corrupts ? 0.7 : 0.25,
        };

        // The applications need transactions over groups and etcd's keys.
        _upgrade =
            triesArchive && options.Seed % 6 == 2
                ? new UpgradeOperator(_cluster, _random.Fork(), level: options.Seed % 12 == 2 ? FeatureLevels.Oldest : 5)
                : null;
    }

    /// <summary>Executes the run; never throws because of a failure of the system under test.</summary>
    public static RunReport Execute(RunOptions options, bool triesArchive = false)
    {
        var run = new NodeRun(options, triesArchive);
        return run._cluster.Execute(options.Seed, run.Run);
    }

    // Calls use connections, which lose and repeat nothing unless a fault breaks them.
    public static ClusterProfile DrawProfile(SeededRandom random)
    {
        ClusterProfile drawn = ClusterProfile.Draw(random, random.Pick([3, 3, 4, 4, 5]));
        return drawn with
        {
            Replicas = random.Pick([0, 3]),
            Network = drawn.Network with { Loss = 0, Straggling = 0 },
            Replica = drawn.Replica with { MaxWaitingWrites = 8192, MaxWaitingQueries = 8192, BatchSize = 100, MaxEntriesPerAppend = 100 },
            Log = drawn.Log with { SegmentBytes = 65_536 },
            ReserveBytes = 0,
        };
    }

    private void Run()
    {
        new ReadinessCheck(_silos).Start();
        _upgrade?.InstallFormerVersion();

        // A node that is removed or restored does not hold an upgrade back.
        _cluster.Machines.ToList().ForEach(machine => machine.BlocksUpgrade = false);
        _cluster.StartAll();
        _cluster.Await("the bootstrap", () => _repairs.RunAsync());
        for (; _shelf.History < Histories; _shelf.History++)
        {
            Disturb();
            if (!RestoreAll())
            {
                return;
            }
        }
    }

    private void Disturb()
    {
        SimulatedArchive? archive = _archive;
        if (archive is not null)
        {
            _cluster.Await("a timeline of the archive", archive.BeginAsync);
        }

        if (_guests is not null)
        {
            _cluster.Await("a new token", _guests.InviteAsync);
        }

        using var stop = new CancellationTokenSource();
        List<Func<CancellationToken, Task>> activities = [_bank.RunAsync, _console.RunAsync, _shelf.RunAsync];
        activities.AddRange(archive is null ? [] : [archive.DisturbAsync]);
        activities.AddRange(_guests is null ? [] : [_guests.RunAsync]);
        Task work = Task.WhenAll(activities.Select(run => _cluster.Spawn(() => run(stop.Token))));
        _silos.Halts.CutsReports = true;
        CancellationToken stopped = stop.Token;
        _ = _cluster.Spawn(() => _faults.RunAsync(stopped));
        UpgradeOperator? upgrade = _shelf.History == 0 ? _upgrade : null;
        upgrade?.Start();
        _cluster.Clock.RunUntil(_cluster.Clock.Now + (_random.Between(3, 8) * VirtualClock.Second));
        stop.Cancel();
        _silos.Halts.CutsReports = false;
        _faults.HealAll();
        _corruptions?.Run();
        upgrade?.Stop();
        upgrade?.Complete();
        _cluster.Await("the applications and the operator", () => work);
        ulong endMs = (ulong)_cluster.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        _cluster.Await("the repair", () => _repairs.RunAsync());
        if (archive is not null)
        {
            _cluster.Await("the archive", async () => _shelf.All.AddRange(await archive.CheckAsync(_bank, endMs, _shelf.History)));
        }

        Check([new Period(_bank.Acknowledged, _bank.Sent)], "After the faults");
        if (_guests is not null)
        {
            _cluster.Await("the checks of the tokens", _guests.CheckAsync);
        }
    }

    /// <summary>Returns false if the cluster cannot continue, and has said so.</summary>
    private bool RestoreAll()
    {
        Backup[] chosen = ChooseBackups();
        foreach ((Machine machine, Backup backup) in _cluster.Machines.Zip(chosen))
        {
            machine.KeptDown = true;
            _cluster.ProcessDied(machine, $"stopped to restore {backup}");
            _restore.Run(machine, backup.File, force: !backup.Manifest.IsOfCluster && backup.Manifest.Node != machine.Id);
            foreach (int removed in backup.FindRemovedNodes())
            {
                // The others do not ask it, so its own backup may be newer than what they continue from.
                _cluster[removed].IsStranger |= chosen[removed - 1] != backup;
            }
        }

        _cluster.Clock.RunUntil(_cluster.Clock.Now + (3 * VirtualClock.Second));

        // A link may have a longer backlog, but no frame outlives the processes at both ends of its connection.
        _cluster.Network.CloseConnections();
        _cluster.Machines.ToList().ForEach(machine => machine.KeptDown = false);
        _cluster.ForgetHistory();
        _silos.Members.Clear();
        SetOneClockWrong();
        _cluster.StartAll();

        // 'lattice restore' says of a partial backup that it cannot restore the cluster. Backups of different ages may disagree about a
        // move of slots or a new group, which the status has to say.
        bool isWhole = chosen.All(backup => backup.IsWhole);
        bool isOneFile = chosen.Distinct().Count() == 1;
        bool isHealthy = false;
        _cluster.Await("the restore", async () =>
            isHealthy = await _repairs.RunAsync(view =>
                !isOneFile && view.Problems.Any(p => p.EndsWith(RestoreProblems.Remedy, StringComparison.Ordinal))
            )
        );
        string kind =
            !isWhole ? "partial backups"
            : isOneFile ? "one backup"
            : "several backups";
        _cluster.Coverage.Count($"restores: from {kind}{(isHealthy ? "" : ", slots reported as missing")}");
        if (isWhole && isHealthy)
        {
            Check([.. chosen.Select(backup => backup.Period)], $"After a restore from {kind}");
        }
        else if (isHealthy)
        {
            SlotCheck.Run(_cluster);
        }

        return isWhole && isHealthy;
    }

    /// <summary>One file for all nodes, or for each node one of its own, of any age.</summary>
    private Backup[] ChooseBackups()
    {
        // A random choice rarely meets the backups that lose slots.
        if (_shelf.FindBackupBeforeMove() is (Backup early, int outsider))
        {
            int known = _shelf.All.Count;
            EnsureBackup(backup => _shelf.All.IndexOf(backup) >= known, outsider);
            _cluster.Coverage.Count("restores: from backups before and after a move");
            return [.. _cluster.Machines.Select(machine => machine.Id == outsider ? _shelf.All[^1] : early)];
        }

        if (_random.Chance(0.4))
        {
            foreach (Machine machine in _cluster.Machines)
            {
                EnsureBackup(backup => backup.Manifest.Node == machine.Id && backup.History == _shelf.History, machine.Id);
            }

            return
            [
                .. _cluster.Machines.Select(m =>
                    _random.Pick(_shelf.All.FindAll(b => b.Manifest.Node == m.Id && b.History == _shelf.History))
                ),
            ];
        }

        EnsureBackup(backup => backup.IsWhole, node: null);

        // Few of the backups are restored, so one that may lack a write comes first.
        List<Backup> whole = _shelf.All.FindAll(backup => backup.IsWhole);
        long lag = whole.Max(backup => backup.Lag);
        return [.. Enumerable.Repeat(_random.Pick(whole.FindAll(backup => backup.Lag == lag)), _cluster.Machines.Count)];
    }

    private void EnsureBackup(Predicate<Backup> fits, int? node) => _cluster.Await("a backup of the healthy cluster", async () =>
        {
            while (!_shelf.All.Exists(fits))
            {
                await _shelf.TryTakeAsync(node);
                await _cluster.DelayAsync(100);
            }
        });

    // New machines often start before their clock is set.
    private void SetOneClockWrong()
    {
        NodeClock clock = _random.Pick(_cluster.Machines).Clock;
        TimeSpan error = TimeSpan.FromHours(_random.Pick([0, 0, -5, 5]));
        clock.Skew += error;
        _cluster.Clock.After(_random.Between(1, 5) * VirtualClock.Second, () => clock.Skew -= error);
    }

    /// <summary>Checks a healthy cluster: it serves all slots, and has what it had in one of the periods.</summary>
    private void Check(Period[] periods, string when)
    {
        foreach (Machine machine in _cluster.Machines)
        {
            machine.IsStranger = false;
        }

        SlotCheck.Run(_cluster);
        Contents found = Contents.None;
        _cluster.Await("the reads", async () => found = await _bank.ReadAsync());
        if (periods.All(period => period.Contradict(found) is not null))
        {
            throw new SimulationFailure($"{when}, {string.Join(", or ", periods.Select(period => period.Contradict(found)).Distinct())}.");
        }

        _bank.ContinueFrom(found);
    }
}
