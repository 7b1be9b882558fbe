using Lattice.Simulation.Cluster;
using Lattice.Simulation.Network;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Faults;

/// <summary>
/// Injects faults, one after another and several at once. Every seed draws the kinds and their rate (swarm testing: omitting some
/// kinds lets the others reach deeper states).
/// </summary>
internal sealed class Nemesis
{
    private const int MaxAtOnce = 3;

    // A node may lose data only at moments when all groups tolerate it, which are rare under load.
    private const int Attempts = 10;
    private const long AttemptInterval = 200 * VirtualClock.Millisecond;

    // Many corruptions find no target, so they are tried more often than other faults.
    private const double ShareOfCorruptions = 0.4;

    private readonly SimulatedCluster _cluster;
    private readonly SeededRandom _random;
    private readonly MembershipOperator _membership;
    private readonly FaultFilter _filter;
    private readonly List<Fault> _faults;
    private readonly IReadOnlyList<Fault> _corruptions;
    private readonly List<Action> _open = [];
    private readonly long _pause;
    private readonly long _pauseOfMoves;
    private readonly long _pauseOfPlacements;
    private bool _stopped;

    public Nemesis(SimulatedCluster cluster, SeededRandom random, IReadOnlyList<Fault> corruptions, FaultFilter filter)
    {
        _filter = filter;
        _cluster = cluster;
        _random = random;
        _membership = new MembershipOperator(cluster, random.Fork());
        _pause = random.Pick([500L, 1_500L, 4_000L]) * VirtualClock.Millisecond;
        _pauseOfMoves = random.Pick([0L, 0L, 1L, 4L]) * VirtualClock.Second;
        double share = random.Pick([0.2, 0.5, 1.0]);
        _faults = [.. Faults(_membership).Where(_ => random.Chance(share))];
        _corruptions = corruptions;
        _pauseOfPlacements = random.Pick([0L, 0L, 1L, 4L]) * VirtualClock.Second;
    }

    /// <summary>All kinds of single faults. They use the operator only when they are injected.</summary>
    public static IEnumerable<Fault> Faults(MembershipOperator membership) =>
        [.. CrashFaults.All, .. NetworkFaults.All, .. DiskFaults.All, .. LeadershipFaults.All, .. MembershipFaults.All(membership)];

    public void Start(long after)
    {
        _membership.Start();
        _cluster.Clock.After(after, Next);
        Repeat(FaultFilter.SlotMoves, _pauseOfMoves, random => SlotFaults.Move(_cluster, random));
        Repeat(FaultFilter.GroupMoves, _pauseOfPlacements, random => PlacementFaults.Move(_cluster, random, _membership.Removed));
    }

    /// <summary>Heals all links, disks and processes.</summary>
    public void Stop()
    {
        _stopped = true;
        foreach (Action heal in _open.ToList())
        {
            heal();
        }

        _cluster.Network.HealAll();
        _cluster.Network.Default = LinkQuality.Good;
        foreach (Machine machine in _cluster.Machines)
        {
            machine.KeptDown = false;
            machine.Power.Disarm();
            machine.Disk.Capacity = long.MaxValue;
            machine.Disk.FailSyncs = false;
            (machine.Store.Full, machine.Store.FlushRefusal) = (false, 0);
            machine.SyncTime = _cluster.Profile.SyncTime;
        }

        _cluster.StartAll();
        _membership.DecideRecoveries();
        _cluster.Trace.Line(0, $"all faults are healed");
    }

    /// <summary>Repeats a change all the time, while the other faults happen. A mean pause of 0 means never.</summary>
    private void Repeat(string name, long pause, Action<SeededRandom> change)
    {
        if (pause == 0 || _stopped)
        {
            return;
        }

        SeededRandom random = _random.Fork();
        _cluster.Clock.After(_random.Exponential(pause), () => Repeat(name, pause, change));
        if (_filter.Allows(name))
        {
            change(random);
        }
    }

    private void Next()
    {
        if (_stopped || _faults.Count + _corruptions.Count == 0)
        {
            return;
        }

        _cluster.Clock.After(_random.Exponential(_pause), Next);
        SeededRandom random = _random.Fork();
        Fault fault = random.Pick(
            _faults.Count == 0 || (_corruptions.Count > 0 && random.Chance(ShareOfCorruptions)) ? _corruptions : _faults
        );
        if (_open.Count < MaxAtOnce && _filter.Allows(fault.Name))
        {
            Inject(fault, random, Attempts);
        }
    }

    private void Inject(Fault fault, SeededRandom random, int attempts)
    {
        if (_stopped || attempts == 0 || _open.Count >= MaxAtOnce)
        {
            return;
        }

        if (fault.Begin(_cluster, random) is not { } healing)
        {
            _cluster.Clock.After(AttemptInterval, () => Inject(fault, random, attempts - 1));
            return;
        }

        _cluster.Coverage.Count($"fault: {fault.Name}");
        _cluster.Trace.Line(0, $"FAULT {fault.Name}");
        if (healing.After > 0)
        {
            Action heal = null!;
            heal = () =>
            {
                if (_open.Remove(heal))
                {
                    healing.Heal();
                    _cluster.Trace.Line(0, $"over: {fault.Name}");
                }
            };
            _open.Add(heal);
            _cluster.Clock.After(healing.After, heal);
        }
    }
}
