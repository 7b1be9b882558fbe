using Lattice.Core.Commands;
using Lattice.Core.Replication;
using Lattice.Core.Tracing;
using Lattice.Core.Upgrade;
using Lattice.Simulation.Application;
using Lattice.Simulation.Breaks;
using Lattice.Simulation.Clients;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Faults;
using Lattice.Simulation.History;
using Lattice.Simulation.Library;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation;

/// <summary>One cluster from its bootstrap to the final checks.</summary>
internal sealed class SimulationRun
{
    /// <summary>Maximum duration of the phase with faults, in virtual time.</summary>
    private const long MaxFaultTime = 180 * VirtualClock.Second;

    /// <summary>Maximum wait for the groups to tolerate a lasting failure. Small clusters never do.</summary>
    private const long MaxRepairTime = 5 * VirtualClock.Second;

    /// <summary>Additional operations during a lasting failure.</summary>
    private const int LastingOperations = 150;

    private const string Healed = "although all faults are healed";

    /// <summary>Longest time to live that the clients use.</summary>
    private const long MaxTimeToLive = 3 * VirtualClock.Second;

    private readonly VirtualClock _clock = new();
    private readonly Coverage _coverage = new();
    private readonly Trace _trace;
    private readonly SimulatedCluster _cluster;
    private readonly Workload _workload;
    private readonly Nemesis _nemesis;
    private readonly FaultFilter _filter;
    private readonly ConvergenceCheck _check;
    private readonly UpgradeOperator? _upgrade;
    private readonly Applications? _applications;
    private readonly bool _hasLastingFailure;
    private readonly List<IClient> _clients = [];
    private readonly SeededRandom _random;
    private readonly CorruptionCheck _corruptions;

    private SimulationRun(RunOptions options)
    {
        _random = new SeededRandom(options.Seed);
        _trace = new Trace(_clock, options.Trace);
        ClusterProfile profile = ClusterProfile.Draw(_random.Fork(), options.Nodes);
        WorkloadOptions load = WorkloadOptions.Draw(_random.Fork(), options.Operations);
        _filter = new FaultFilter(options);
        StateLimits shortSessions = new()
        {
            SessionTimeout = TimeSpan.FromMilliseconds(_random.Pick([300, 2_000])),
            MaxSessions = _random.Pick([6, 1_000]),
        };
        bool sessionsExpire = _random.Chance(0.25) && _filter.Allows(FaultFilter.ExpiringSessions);
        ReplicaSettings shortHistory = profile.Replica with { KeepChanges = TimeSpan.FromSeconds(4), KeepChangesBytes = 50_000 };
        profile = profile with
        {
            Replica = options.Seed % 10 == 1 ? shortHistory : profile.Replica,
            Limits = sessionsExpire ? shortSessions : profile.Limits,
            FinalizeAfter = TimeSpan.FromSeconds(_random.Pick([0, 1])),
        };
        _trace.Line(0, $"seed {options.Seed}: {profile}");
        _trace.Line(0, $"{load}");
        _cluster = new SimulatedCluster(profile, DeliberateBreak.Create(options.Break), _clock, _random.Fork(), _trace, _coverage);
        long slack = 2 * (long)profile.ClockSkew.TotalMicroseconds;
        _workload = new Workload
        {
            Clock = _clock,
            Trace = _trace,
            Coverage = _coverage,
            Cluster = _cluster,
            Keys = new KeySpace(_cluster.Units, _cluster.UnitOf),
            History = new ClientHistory(slack),
            Options = load,
            SessionsExpire = sessionsExpire,
        };
        _nemesis = new Nemesis(
            _cluster,
            _random.Fork(),
            options.Corrupts
                ? [.. CorruptionFaults.All.Where(f => options.OnlyCorruption is null || f.Name == options.OnlyCorruption)]
                : [],
            _filter
        );
        _check = new ConvergenceCheck(_cluster);
        _corruptions = new CorruptionCheck(_cluster);
        bool hasOldData = options.HasOldData || options.Seed % 3 == 0;
        int formerLevel = hasOldData ? 1 + (int)(options.Seed % 5) : FeatureLevels.Oldest;
        UpgradeOperator upgrade = new(_cluster, _random.Fork(), formerLevel);
        _upgrade = (_random.Chance(0.2) || options.HasOldData) && _filter.Allows(FaultFilter.Upgrade) ? upgrade : null;
        _hasLastingFailure = _random.Chance(0.5);
        _applications = options.Seed % 2 == 1 ? new Applications(_cluster, new SeededRandom(~options.Seed)) : null;
    }

    /// <summary>Executes the run; never throws because of a failure of the system under test.</summary>
    public static RunReport Execute(RunOptions options)
    {
        SimulationRun run = new(options);
        string? failure = null;
        try
        {
            run._clock.Confine(run.Run);
            run._corruptions.Past.ForEach(kind => CorruptionSummary.Harmless(run._coverage, kind));
        }
        catch (SimulationFailure e)
        {
            failure = e.InnerException is { } inner ? $"{e.Message}{Environment.NewLine}{inner}" : e.Message;
            run._trace.Line(0, $"FAILURE {failure}");
            foreach (string kind in run._corruptions.Past.Concat(run._cluster.Machines.Select(m => m.Corruption?.Kind).OfType<string>()))
            {
                CorruptionSummary.Unnoticed(run._coverage, kind);
            }
        }

        return new RunReport(
            options.Seed,
            failure,
            run._trace.Fingerprint,
            TimeSpan.FromMicroseconds(run._clock.Now),
            run._clock.Executed,
            run._coverage
        )
        {
            FaultKinds = run._filter.Kinds,
            Faults = run._filter.Count,
        };
    }

    private void Run()
    {
        _upgrade?.InstallFormerVersion();
        _upgrade?.Start();
        foreach (Machine machine in _cluster.Machines)
        {
            _clock.After(_random.Between(0L, 500L) * VirtualClock.Millisecond, () => _cluster.Start(machine));
        }

        int libraries = _random.Between(0, 2);
        for (int i = 1; i <= _workload.Options.Clients; i++)
        {
            IClient client =
                i <= libraries
                    ? new LibraryClient(i, _workload, _cluster, _random.Fork())
                    : new SimulatedClient(i, _workload, _random.Fork());
            _clients.Add(client);
            client.Start();
        }

        _applications?.Start();
        _nemesis.Start(_random.Pick([0L, 3L, 10L]) * VirtualClock.Second);
        _clock.RunUntil(MaxFaultTime, () => _workload.OperationsLeft == 0);
        _workload.TakeOperations(int.MaxValue);
        _clock.RunUntil(_clock.Now + _random.Between(0L, 5L) * VirtualClock.Second);
        _upgrade?.Stop();
        _nemesis.Stop();
        _corruptions.Run();
        if (_hasLastingFailure && _filter.Allows(FaultFilter.LastingFailure))
        {
            ServeWithBrokenMinority();
        }

        _applications?.Stop();
        AwaitClients(Healed);
        if (_upgrade is not null)
        {
            _upgrade.Complete();
            _check.Await(() => _upgrade.IsFinalized, () => $"The upgrade is not finalized {Healed}.");
        }

        _clock.RunUntil(_clock.Now + MaxTimeToLive + (2 * (long)_cluster.Profile.ClockSkew.TotalMicroseconds) + VirtualClock.Second);
        _check.FinishMoves(Healed);
        ReadEverything();
        _applications?.Check(_check);
        _check.Converge();
        CausalOrder.Check(MergeTraces(), _coverage);
        _workload.History.Check();
    }

    private void AwaitClients(string circumstances) =>
        _check.Await(
            () => _clients.TrueForAll(c => c.Working == 0),
            () =>
                $"The cluster makes no progress {circumstances}. "
                + $"Pending: {string.Join("; ", _clients.SelectMany(c => c.InFlight).Take(5))}."
        );

    private void ServeWithBrokenMinority()
    {
        LastingFailure failure = new(_cluster, _random.Fork());
        if (_cluster.Machines.Count < 3 || !_clock.RunUntil(_clock.Now + MaxRepairTime, () => failure.IsPossible))
        {
            return;
        }

        // A move may create a group on any three nodes, which tolerates only one failure.
        bool moves = _random.Chance(0.3) && _filter.Allows(FaultFilter.SlotMoves);
        if (moves)
        {
            SlotFaults.Move(_cluster, _random.Fork());
        }

        failure.Begin(limit: moves ? 1 : int.MaxValue);
        _workload.AddOperations(LastingOperations);
        _clients.ForEach(client => client.Start());
        AwaitClients($"while {failure}");
        _check.FinishMoves($"while {failure}");
        failure.Heal();
    }

    /// <summary>The merged trace of all nodes.</summary>
    private MergedTrace MergeTraces() =>
        MergedTrace.Join(_cluster.Machines.Where(m => m.Process is { Alive: true }).Select(m => m.Process!.Core.Trace.Read()));

    /// <summary>Checks with linearizable reads of all keys that every acknowledged write is still there.</summary>
    private void ReadEverything()
    {
        SimulatedClient reader = new(_clients.Count + 1, _workload, _random.Fork());
        foreach (uint unit in _workload.Keys.Units)
        {
            reader.ReadAll(unit);
        }

        _check.Await(() => reader.Working == 0, () => "The final reads get no reply.");
        foreach (string key in _workload.Keys.Units.SelectMany(unit => _workload.Keys.Of(unit).Expiring))
        {
            if (reader.LastSeen(key).Present)
            {
                throw new SimulationFailure($"{key} is still there long after its time to live: {reader.LastSeen(key)}.");
            }
        }
    }
}
