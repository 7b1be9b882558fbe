using System.Globalization;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Storage;
using Lattice.Core.Tracing;
using Lattice.Core.Verification;
using Lattice.Simulation.Breaks;
using Lattice.Simulation.Clients;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Faults;
using Lattice.Simulation.History;
using Lattice.Simulation.Runtime;
using Lattice.Simulation.State;

namespace Lattice.Simulation;

/// <summary>The inputs that determine a run.</summary>
internal sealed record RunOptions
{
    public required ulong Seed { get; init; }

    /// <summary>Commands and queries of all clients together.</summary>
    public int Operations { get; init; } = 2_000;

    /// <summary>Number of nodes; null: drawn from the seed.</summary>
    public int? Nodes { get; init; }

    /// <summary>Name of a rule to break on purpose.</summary>
    public string? Break { get; init; }

    /// <summary>Whether to corrupt memory and disks.</summary>
    public bool Corrupts { get; init; }

    /// <summary>The only kind of corruption to inject; null: every kind.</summary>
    public string? OnlyCorruption { get; init; }

    /// <summary>Receives the lines of the readable trace.</summary>
    public Action<string>? Trace { get; init; }
}

internal sealed record RunReport(ulong Seed, string? Failure, ulong Fingerprint, TimeSpan VirtualTime, long Events, Coverage Coverage);

/// <summary>One cluster from its bootstrap to the final checks.</summary>
internal sealed class SimulationRun
{
    /// <summary>Maximum duration of the phase with faults, in virtual time.</summary>
    private const long MaxFaultTime = 180 * VirtualClock.Second;

    /// <summary>Maximum time until the cluster serves all clients after the last fault.</summary>
    private const long Timeout = 60 * VirtualClock.Second;

    /// <summary>Maximum time until the replicas have compared their states after the last fault.</summary>
    private const long MaxComparisonTime = 20 * VirtualClock.Second;

    /// <summary>Longest time to live that the clients use.</summary>
    private const long MaxTimeToLive = 3 * VirtualClock.Second;

    private readonly VirtualClock _clock = new();
    private readonly Coverage _coverage = new();
    private readonly Trace _trace;
    private readonly SimulatedCluster _cluster;
    private readonly Workload _workload;
    private readonly Nemesis _nemesis;
    private readonly List<SimulatedClient> _clients = [];
    private readonly SeededRandom _random;

    // Corruptions that are gone. The result of the run tells whether they did harm.
    private readonly List<string> _pastCorruptions = [];

    private SimulationRun(RunOptions options)
    {
        _random = new SeededRandom(options.Seed);
        _trace = new Trace(_clock, options.Trace);
        ClusterProfile profile = ClusterProfile.Draw(_random.Fork(), options.Nodes);
        WorkloadOptions load = WorkloadOptions.Draw(_random.Fork(), options.Operations);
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
        };
        _nemesis = new Nemesis(
            _cluster,
            _random.Fork(),
            options.Corrupts ? [.. CorruptionFaults.All.Where(f => options.OnlyCorruption is null || f.Name == options.OnlyCorruption)] : []
        );
    }

    /// <summary>Executes the run; never throws because of a failure of the system under test.</summary>
    public static RunReport Execute(RunOptions options)
    {
        SimulationRun run = new(options);
        string? failure = null;
        try
        {
            run.Run();
            run._pastCorruptions.ForEach(kind => CorruptionSummary.Harmless(run._coverage, kind));
        }
        catch (SimulationFailure e)
        {
            failure = e.InnerException is { } inner ? $"{e.Message}{Environment.NewLine}{inner}" : e.Message;
            run._trace.Line(0, $"FAILURE {failure}");
            foreach (string kind in run._pastCorruptions.Concat(run._cluster.Machines.Select(m => m.Corruption?.Kind).OfType<string>()))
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
        );
    }

    private void Run()
    {
        foreach (Machine machine in _cluster.Machines)
        {
            _clock.After(_random.Between(0L, 500L) * VirtualClock.Millisecond, () => _cluster.Start(machine));
        }

        for (int i = 1; i <= _workload.Options.Clients; i++)
        {
            SimulatedClient client = new(i, _workload, _random.Fork());
            _clients.Add(client);
            client.Start();
        }

        _nemesis.Start(_random.Pick([0L, 3L, 10L]) * VirtualClock.Second);
        _clock.RunUntil(MaxFaultTime, () => _workload.OperationsLeft == 0);
        _workload.TakeOperations(int.MaxValue);
        _clock.RunUntil(_clock.Now + _random.Between(0L, 5L) * VirtualClock.Second);
        _nemesis.Stop();
        CheckCorruption();
        if (!_clock.RunUntil(_clock.Now + Timeout, () => _clients.TrueForAll(c => c.Working == 0)))
        {
            throw new SimulationFailure(
                $"The cluster makes no progress although all faults are healed. Pending: "
                    + $"{string.Join("; ", _clients.SelectMany(c => c.UnderWay).Take(5))}.{Environment.NewLine}{Describe()}"
            );
        }

        _clock.RunUntil(_clock.Now + MaxTimeToLive + (2 * (long)_cluster.Profile.ClockSkew.TotalMicroseconds) + VirtualClock.Second);
        FinishMoves();
        ReadEverything();
        Converge();
        CausalOrder.Check(MergeTraces(), _coverage);
        _workload.History.Check();
    }

    /// <summary>
    /// Finds the remaining corruptions with a scrub, or by comparing the replicas if the stored data is consistent in itself.
    /// </summary>
    private void CheckCorruption()
    {
        foreach (Machine machine in _cluster.Machines)
        {
            CorruptionFaults.Scrub(_cluster, machine);
        }

        // Data that is consistent but wrong shows only when the replicas reach a common index.
        _clock.RunUntil(_clock.Now + MaxComparisonTime, () => _cluster.Machines.All(m => m.Corruption is null));
        foreach (Machine machine in _cluster.Machines.Where(m => m.Corruption is not null))
        {
            if (machine.Process is { Alive: true } process && process.Core.Replicas.Any(r => NeedsOperator(machine, r.Status)))
            {
                _cluster.RebuildUndecided(machine);
                continue;
            }

            if (machine.Corruption!.IsThere())
            {
                throw new SimulationFailure(
                    $"Node {machine.Id} was corrupted ({machine.Corruption.Kind}) and does not detect it.{Environment.NewLine}{Describe()}"
                );
            }

            _pastCorruptions.Add(machine.Corruption.Kind);
            machine.Corruption = null;
            foreach (Replica replica in machine.Process?.Core.Replicas ?? [])
            {
                replica.Loop.Faults.Disarm();
            }
        }
    }

    /// <summary>
    /// Whether the difference needs an operator: two replicas differ, and a third one was lost or can no longer reach the index
    /// at which they differ. If all others are intact, the replicas must decide themselves.
    /// </summary>
    private bool NeedsOperator(Machine machine, ReplicaStatus replica) =>
        replica.Verification == VerificationState.NoMajority
        && (
            !Losses.AllIntact(_cluster, replica.Group, replica, except: machine.Id)
            || replica.Configuration.Voters.Any(node => IsBehindTheLog(node, replica))
        );

    /// <summary>Such a replica needs a snapshot, and after installing one it has no state of its own to compare.</summary>
    private bool IsBehindTheLog(int node, ReplicaStatus replica) =>
        _cluster[node].Process?.Core.Find(replica.Group) is { } other && other.Status.LastIndex + 1 < replica.FirstIndex;

    /// <summary>The merged trace of all nodes.</summary>
    private MergedTrace MergeTraces() =>
        MergedTrace.Join(_cluster.Machines.Where(m => m.Process is { Alive: true }).Select(m => m.Process!.Core.Trace.Read()));

    /// <summary>Waits until the ordered moves of slots are complete, and nothing is left in the groups that gave slots up.</summary>
    private void FinishMoves()
    {
        bool IsFinished() =>
            _cluster.Catalog.NextMove is null
            && _cluster.Groups.All(g => _cluster.LeaderOf(g, out _) is { Slots: null or { HasLeftovers: false, Move: null } });
        if (!_clock.RunUntil(_clock.Now + Timeout, IsFinished))
        {
            throw new SimulationFailure($"A move of slots does not finish: {_cluster.Catalog.NextMove}.{Environment.NewLine}{Describe()}");
        }

        if (_cluster.Catalog.Moved.Length > 0)
        {
            _coverage.Count("slots: have moved");
        }
    }

    /// <summary>Checks with linearizable reads of all keys that every acknowledged write is still there.</summary>
    private void ReadEverything()
    {
        SimulatedClient reader = new(_clients.Count + 1, _workload, _random.Fork());
        foreach (uint unit in _workload.Keys.Units)
        {
            reader.ReadAll(unit);
        }

        if (!_clock.RunUntil(_clock.Now + Timeout, () => reader.Working == 0))
        {
            throw new SimulationFailure($"The final reads get no reply.{Environment.NewLine}{Describe()}");
        }

        foreach (string key in _workload.Keys.Units.SelectMany(unit => _workload.Keys.Of(unit).Expiring))
        {
            if (reader.LastSeen(key).Present)
            {
                throw new SimulationFailure($"{key} is still there long after its time to live: {reader.LastSeen(key)}.");
            }
        }
    }

    /// <summary>Waits until all replicas have applied the same index, and compares their states.</summary>
    private void Converge()
    {
        if (!_clock.RunUntil(_clock.Now + Timeout, () => _cluster.Groups.All(IsSettled)))
        {
            throw new SimulationFailure($"The replicas do not converge although all faults are healed.{Environment.NewLine}{Describe()}");
        }

        CheckPreferredLeader();
        foreach (uint group in _cluster.Groups)
        {
            List<Machine> machines = [.. _cluster.Machines.Where(m => _cluster.Catalog.IsOn(group, m.Id))];
            Machine first = machines[0];
            foreach (Machine machine in machines)
            {
                if (Observe(machine, group).Fingerprint() != Observe(first, group).Fingerprint())
                {
                    throw new SimulationFailure(
                        $"Group {group}: the states of nodes {first.Id} and {machine.Id} differ at the "
                            + $"end:{Environment.NewLine}{Observe(first, group).DifferencesFrom(Observe(machine, group))}"
                    );
                }
            }
        }
    }

    /// <summary>Checks that the preferred node becomes the leader of all groups and stays it.</summary>
    private void CheckPreferredLeader()
    {
        int wanted = _cluster.Machines[0].Process!.Core.Records.Preference.Node;
        if (wanted == 0)
        {
            return;
        }

        bool Leads() =>
            _cluster.Groups.All(group =>
                _cluster.LeaderOf(group, out int leader) is not null && leader == _cluster.Catalog.PreferredLeaderOf(group, wanted)
            );
        if (!_clock.RunUntil(_clock.Now + Timeout, Leads) || _clock.RunUntil(_clock.Now + (10 * VirtualClock.Second), () => !Leads()))
        {
            throw new SimulationFailure(
                $"Node {wanted} is the preferred leader but does not lead all groups.{Environment.NewLine}{Describe()}"
            );
        }

        _coverage.Count("leaders: preferred node leads");
        if (!_clock.RunUntil(_clock.Now + Timeout, () => _cluster.Groups.All(IsSettled)))
        {
            throw new SimulationFailure($"The replicas do not converge after the leadership transfer.{Environment.NewLine}{Describe()}");
        }
    }

    private bool IsSettled(uint group)
    {
        if (_cluster.LeaderOf(group, out _) is not { } leader || leader.Configuration.IsJoint)
        {
            return false;
        }

        foreach (Machine machine in _cluster.Machines)
        {
            ReplicaStatus? status = machine.Process is { Alive: true } process ? process.Core.Find(group)?.Status : null;
            if (!_cluster.Catalog.IsOn(group, machine.Id))
            {
                if (status is not null || leader.Configuration.IsMember(machine.Id) || HasRemains(machine, group))
                {
                    return false;
                }
            }
            else if (
                status is null
                || status.Applied != leader.Applied
                || status.Commit != leader.Commit
                || status.LastIndex != leader.LastIndex
                || status.Role is not (RaftRole.Leader or RaftRole.Follower)
                || !leader.Configuration.Voters.Contains(machine.Id)
            )
            {
                return false;
            }
        }

        return true;
    }

    private static bool HasRemains(Machine machine, uint group) =>
        machine.Process is not { Alive: true } process
        || process.Core.Log.Groups.Contains(group)
        || process.Core.Find(0)!.Loop.State.Records.Engine.Get(StateKeys.Root(group)) is not null;

    private string Describe()
    {
        IEnumerable<string> lines = _cluster.Machines.SelectMany(machine =>
            machine.Process is not { Alive: true } process
                ? [string.Create(CultureInfo.InvariantCulture, $"  node {machine.Id}: down")]
                : process
                    .Core.Replicas.OrderBy(r => r.Group)
                    .Select(r =>
                        string.Create(
                            CultureInfo.InvariantCulture,
                            $"  node {machine.Id} group {r.Group}: "
                                + $"{r.Status.Role} term {r.Status.Term} leader {r.Status.Leader} first {r.Status.FirstIndex} last "
                                + $"{r.Status.LastIndex} commit {r.Status.Commit} applied {r.Status.Applied.Index} voters "
                                + $"[{string.Join(' ', r.Status.Configuration.Voters)}] learners "
                                + $"[{string.Join(' ', r.Status.Configuration.Learners)}]{DescribeSlots(r.Status.Slots)}"
                        )
                    )
        );
        string placement = string.Join(", ", _cluster.Catalog.Groups.Select(g => string.Join(' ', g.Nodes)));
        return string.Join(Environment.NewLine, lines.Append($"  shard map {string.Join(' ', _cluster.Catalog.Map)}; nodes {placement}"));
    }

    private static string DescribeSlots(SlotTable? table) =>
        table is null ? "" : $" slots {table.Owned}{(table.Move is { } move ? $", {move.Role} of {move.Slots}" : "")}";

    private static GroupObservation Observe(Machine machine, uint group) => new(machine.Process!.Core.Find(group)!.Loop.State);
}
