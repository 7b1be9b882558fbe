using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.Groups;
using Lattice.Core.Histories;
using Lattice.Core.Log;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.Upgrade;
using Lattice.Core.Wire;
using Lattice.Simulation.Breaks;
using Lattice.Simulation.Clients;
using Lattice.Simulation.Faults;
using Lattice.Simulation.Network;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Cluster;

/// <summary>A whole cluster: machines, their processes, the network and the client interface.</summary>
internal sealed class SimulatedCluster : ICluster
{
    private static readonly Dictionary<MessageKind, string> MessageCounters = Enum.GetValues<MessageKind>()
        .ToDictionary(kind => kind, kind => $"message: {kind}");

    private readonly List<Machine> _machines = [];
    private readonly SeededRandom _random;
    private List<int> _peers;
    private ulong _catalogAt;
    private SystemCatalog? _slotsFrom;
    private readonly Dictionary<uint, ulong> _slots = [];

    public SimulatedCluster(
        ClusterProfile profile,
        DeliberateBreak deliberateBreak,
        VirtualClock clock,
        SeededRandom random,
        Trace trace,
        Coverage coverage
    )
    {
        Profile = profile;
        Clock = clock;
        Trace = trace;
        Coverage = coverage;
        _random = random;
        Break = deliberateBreak;
        Network = new SimulatedNetwork(clock, random.Fork(), coverage) { Default = profile.Network };
        Requests = new ClusterRequests(this);
        Monitor = new SafetyMonitor(trace, coverage);
        Units = [.. Enumerable.Range(1, 2 * profile.Shards).Select(unit => (uint)unit)];
        _peers = [.. Enumerable.Range(1, profile.Nodes)];
        foreach (int node in _peers)
        {
            AddMachine(node);
        }
    }

    public ClusterProfile Profile { get; }

    public VirtualClock Clock { get; }

    public Trace Trace { get; }

    public Coverage Coverage { get; }

    public SimulatedNetwork Network { get; }

    public ClusterRequests Requests { get; }

    public SafetyMonitor Monitor { get; }

    public DeliberateBreak Break { get; }

    /// <summary>Feature levels that nodes support when started from now on.</summary>
    public LevelRange Levels { get; set; } = FeatureLevels.OfThisBinary;

    /// <summary>Opens and starts the replicas of a process. A run of whole nodes builds the rest around them.</summary>
    public Action<NodeProcess, NodeCoreOptions, NodeDevices> OpenNode { get; set; } =
        (process, options, devices) => process.Start(NodeCore.Open(options, devices));

    /// <summary>Passes a divergence to a whole node, which then halts by itself. Null: its machine is emptied at once.</summary>
    public Action<Machine, Divergence>? Halt { get; set; }

    /// <summary>Passes the end of its history to a whole node, which opens its data again. Null: its process is restarted.</summary>
    public Action<Machine, Exception>? Reopen { get; set; }

    /// <summary>Returns true if a machine runs something else than a node, such as a standby. Null: none does.</summary>
    public Func<Machine, bool>? RunsOther { get; set; }

    /// <summary>Gets a node that cannot join its cluster. Null: it waits for the operator.</summary>
    public Action<Machine, AbandonedHistoryException>? Abandon { get; set; }

    /// <summary>False if the run lets two histories go on side by side. It then judges them itself.</summary>
    public bool HasOneHistory { get; set; } = true;

    public IReadOnlyList<Machine> Machines => _machines;

    /// <summary>The system group and the data groups.</summary>
    public IEnumerable<uint> Groups => Enumerable.Range(0, Math.Max(Profile.Shards, Catalog.Groups.Length) + 1).Select(g => (uint)g);

    /// <summary>Ranges of slots that move between groups. Every group begins with two.</summary>
    public IReadOnlyList<uint> Units { get; }

    /// <summary>The newest catalog that a node has applied.</summary>
    public SystemCatalog Catalog
    {
        get
        {
            foreach (Machine machine in _machines)
            {
                if (
                    machine is { IsStranger: false, Process: { Alive: true } process }
                    && process.Core.Find(0) is { } system
                    && system.Status.Applied.Index > _catalogAt
                    && process.Core.Catalog.IsBootstrapped
                )
                {
                    (_catalogAt, field) = (system.Status.Applied.Index, process.Core.Catalog);
                }
            }

            return field;
        }
    } = SystemCatalog.Empty;

    /// <summary>Forgets what the cluster has committed, because it continues from a backup.</summary>
    public void ForgetHistory()
    {
        _catalogAt = 0;
        Monitor.Reset();
    }

    public IReadOnlyList<int> Gateways => _peers;

    public Machine this[int node] => _machines[node - 1];

    public uint UnitOf(int slot) => (uint)(((long)slot * Units.Count / WireFormat.Slots) + 1);

    public uint GroupOf(uint unit)
    {
        (int first, _) = RangeOf(unit);
        return Catalog.GroupOf(first) ?? (uint)(((long)first * Profile.Shards / WireFormat.Slots) + 1);
    }

    public ulong? SlotsOf(uint group)
    {
        SystemCatalog catalog = Catalog;
        if (_slotsFrom?.Map.SequenceEqual(catalog.Map) != true)
        {
            _slotsFrom = catalog;
            _slots.Clear();
        }

        if (!_slots.TryGetValue(group, out ulong slots))
        {
            _slots[group] = slots = WireFormat.HashOf(slot => catalog.GroupOf(slot) == group);
        }

        return slots;
    }

    /// <summary>First slot of a unit, and the first one after it.</summary>
    public (int First, int End) RangeOf(uint unit) => (EndOf(unit - 1), EndOf(unit));

    private int EndOf(uint unit) => (((int)unit * WireFormat.Slots) + Units.Count - 1) / Units.Count;

    /// <summary>A node's settings, as in its configuration file.</summary>
    public NodeCoreOptions OptionsOf(Machine machine) =>
        Break.Change(
            new NodeCoreOptions
            {
                DataDirectory = machine.DataDirectory,
                Node = machine.Id,
                Peers = [.. _peers],
                Shards = Profile.Shards,
                Replicas = Profile.Replicas,
                Replica = Profile.Replica,
                Log = Profile.Log,
                CacheSize = Profile.CacheSize,

                // With the small cache it has one bucket, which overflows.
                HeadTableBytes = 100L * Profile.CacheSize,
                MemTableBytes = Profile.MemTableBytes,
                SnapshotInterval = Profile.SnapshotInterval,
                ReserveBytes = Profile.ReserveBytes,
                MaxSegments = 4,
                TraceCapacity = 4_096,
                Levels = machine.FormerVersion ?? Levels,
                Limits = Profile.Limits,
                FinalizeAfter = Profile.FinalizeAfter,
            }
        );

    /// <summary>Creates a machine and adds it to every configuration file; processes read theirs at startup.</summary>
    public Machine AddNode()
    {
        int node = _peers.Max() + 1;
        _peers = [.. _peers, node];
        return AddMachine(node);
    }

    /// <summary>Starts every stopped machine, except those that a fault keeps down.</summary>
    public void StartAll()
    {
        foreach (Machine machine in _machines)
        {
            Start(machine);
        }
    }

    public void Start(Machine machine)
    {
        if (machine.Process is not null || machine.KeptDown || RunsOther?.Invoke(machine) == true)
        {
            return;
        }

        machine.Power.TurnOn();
        machine.Starts++;
        machine.BlocksUpgrade &= machine.FormerVersion is not null;
        NodeProcess process = new(this, machine);
        machine.Process = process;
        try
        {
            process.Start();

            // A start verifies the whole log.
            machine.Damaged = false;
            Trace.Line(machine.Id, $"starts, incarnation {process.Core.Identity.Incarnation:x}");
            Coverage.Count("node: starts");
        }
        catch (Exception) when (machine.Power.Off)
        {
            Interrupted(machine);
        }
        catch (FeatureLevelException e) when (machine.FormerVersion is not null)
        {
            UpgradeOperator.Outdated(this, machine, e);
        }
        catch (AbandonedHistoryException e)
        {
            Abandoned(machine, e);
        }
        catch (StartRefusedException e)
        {
            ProcessDied(machine, e.Message);
        }
        catch (StateDivergenceException e)
        {
            Diverged(machine, e.Divergence);
        }
        catch (Exception e)
            when (e is StateFormatException or CatalogFormatException or FeatureLevelException && machine.Corruption is not null)
        {
            Unreadable(machine, e);
        }
        catch (Exception e) when (e is LogCorruptException or NodeStartException && machine.Damaged)
        {
            // The operator follows the error message and starts the node with an empty data directory.
            Trace.Line(machine.Id, $"refuses to start: {e.Message}");
            Coverage.Count("node: refused a damaged disk");
            machine.ProcessDied();
            machine.Wipe();
            Clock.After(200 * VirtualClock.Millisecond, () => Start(machine));
        }
        catch (Exception e) when (e is DiskFullException or DiskFailedException)
        {
            ProcessDied(machine, e.Message);
        }
        catch (Exception e) when (e is not SimulationFailure)
        {
            throw new SimulationFailure($"Node {machine.Id} does not start: {e.Message}", e);
        }
    }

    public void PowerLost(Machine machine, string why)
    {
        Trace.Line(machine.Id, $"loses its power {why}");
        Coverage.Count("fault: power lost");
        machine.Process?.Die();
        machine.PowerLost();
        RestartLater(machine);
    }

    /// <summary>The machine stopped in the middle of an operation: power failure or a killed process.</summary>
    public void Interrupted(Machine machine)
    {
        if (machine.Random.Chance(0.4))
        {
            machine.Power.TurnOn();
            ProcessDied(machine, "killed during a write");
        }
        else
        {
            PowerLost(machine, "during a write");
        }
    }

    public void HistoryEnded(Machine machine, HistoryEndedException reason)
    {
        Coverage.Count("histories: nodes met a later one");
        machine.WasRemovedBeforeRecovery = Machines.Any(other =>
            other.Process is { Alive: true } running && running.Core.History.Report().Removed.Contains(machine.Id)
        );
        if (Reopen is null)
        {
            ProcessDied(machine, reason.Message);
        }
        else
        {
            Reopen(machine, reason);
        }
    }

    /// <summary>The node keeps the data of a history that the cluster has left, and waits for the operator.</summary>
    public void Abandoned(Machine machine, AbandonedHistoryException reason)
    {
        if (Abandon is not null)
        {
            Abandon(machine, reason);
            return;
        }

        if (HasOneHistory && !machine.IsStranger)
        {
            if (!machine.WasRemovedBeforeRecovery)
            {
                throw new SimulationFailure($"Node {machine.Id} has good data, and does not start: {reason.Message}");
            }

            // Only members join a later history. The operator follows the message, and moves the data aside.
            Coverage.Count("histories: removed nodes were emptied");
            ProcessDied(machine, reason.Message);
            machine.Wipe();
            return;
        }

        Coverage.Count("histories: nodes kept their data");
        machine.KeptDown = machine.IsAbandoned = true;
        ProcessDied(machine, reason.Message);
    }

    /// <summary>A replica of the node diverged: the node stops, and the operator rebuilds it from the others.</summary>
    public void Diverged(Machine machine, Divergence divergence)
    {
        if (Halt is not null && (machine.IsStranger || machine.Corruption is not null))
        {
            Halt(machine, divergence);
            return;
        }

        if (machine.IsStranger)
        {
            // Its data is of a history that the cluster has left. The operator follows the report.
            Coverage.Count("node: stopped because of its own history");
            ProcessDied(machine, $"stops: {divergence.Message}");
            machine.Wipe();
            machine.IsStranger = false;
            return;
        }

        if (machine.Corruption is not { } corruption)
        {
            throw new SimulationFailure(
                $"False alarm of node {machine.Id}, which was not corrupted: "
                    + $"{divergence.Kind} in phase {divergence.Phase}: {divergence.Message} "
                    + $"{string.Join("; ", divergence.Digests.Select(d => $"node {d.Node} at {d.Index}: {d.Digest:x32}"))}"
            );
        }

        Rebuild(machine, corruption, $"{divergence.Kind} in phase {divergence.Phase}", $"stops: {divergence.Message}");
    }

    private void Rebuild(Machine machine, Corruption corruption, string noticedBy, string why)
    {
        CorruptionSummary.Noticed(Coverage, corruption.Kind, noticedBy);
        machine.Corruption = null;
        ProcessDied(machine, why);
        machine.Wipe();
    }

    /// <summary>The node stops on unreadable data, and the operator rebuilds it from the others.</summary>
    public void Unreadable(Machine machine, Exception e) => Rebuild(machine, machine.Corruption!, "unreadable data", e.Message);

    /// <summary>Two replicas differ and the third was lost. The operator knows which one is wrong and rebuilds it.</summary>
    public void RebuildUndecided(Machine machine) =>
        Rebuild(machine, machine.Corruption!, "a difference without a majority", "its operator rebuilds it");

    public void ProcessDied(Machine machine, string why)
    {
        Trace.Line(machine.Id, $"dies: {why}");
        Coverage.Count("fault: process died");
        machine.Process?.Die();
        machine.ProcessDied();
        RestartLater(machine);
    }

    /// <summary>The node's process shut down gracefully.</summary>
    public void Stopped(Machine machine)
    {
        Trace.Line(machine.Id, $"has stopped");
        machine.Process?.Die();
        machine.ProcessDied();
        RestartLater(machine);
    }

    /// <summary>Runs an action in the replica's loop, if the node is running.</summary>
    public void Do(int node, uint group, Action<ReplicaLoop> action)
    {
        if (this[node].Process is { Alive: true } process)
        {
            process.Enter(() => process.Core.Find(group)?.Do(action));
        }
    }

    /// <summary>The leader with the highest term among running replicas; null: none.</summary>
    public ReplicaStatus? LeaderOf(uint group, out int node)
    {
        ReplicaStatus? best = null;
        node = 0;
        foreach (Machine machine in _machines)
        {
            if (
                machine.Process is { Alive: true } process
                && process.Core.Find(group)?.Status is { Role: RaftRole.Leader } status
                && (best is null || status.Term > best.Term)
            )
            {
                best = status;
                node = machine.Id;
            }
        }

        return best;
    }

    public void SendFrame(int from, uint group, Message message, byte[] frame)
    {
        Coverage.Count(MessageCounters[message.Kind]);
        if (!Break.Drops(group, message) && _machines.ElementAtOrDefault(message.To - 1) is { } target)
        {
            Network.SendFrame(from, message.To, frame, (received, damaged) =>
            {
                if (target.Process is { Alive: true } process)
                {
                    process.Enter(() => process.Receive(received, damaged, message));
                }
            });
        }
    }

    public void Call(int node, CallKind kind, uint group, ReadOnlyMemory<byte> payload, Action<Reply> reply) =>
        Requests.Call(node, kind, group, payload, reply);

    private void RestartLater(Machine machine) =>
        Clock.After(_random.Between(100L, 3_000L) * VirtualClock.Millisecond, () => Start(machine));

    private Machine AddMachine(int node)
    {
        Machine machine = new(node, Clock, _random.Fork(), Coverage) { SyncTime = Profile.SyncTime };
        double skew = Profile.ClockSkew.TotalMilliseconds;
        machine.Clock.Skew = TimeSpan.FromMilliseconds((2 * skew * _random.NextDouble()) - skew);
        machine.Clock.Rate = 0.98 + (0.04 * _random.NextDouble());
        Break.Install(machine, Clock);
        _machines.Add(machine);
        return machine;
    }
}
