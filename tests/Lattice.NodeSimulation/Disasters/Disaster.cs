using Lattice.Client;
using Lattice.Core.Consensus;
using Lattice.Core.Histories;
using Lattice.Core.Replication;
using Lattice.NodeSimulation.Nodes;
using Lattice.NodeSimulation.Operators;

namespace Lattice.NodeSimulation.Disasters;

/// <summary>
/// Some nodes are lost or cut off, and the operator forces an election among the others. The lost ones return at any moment, at first
/// perhaps only to each other.
/// </summary>
internal sealed class Disaster(Silos silos, Writers writers, SeededRandom random)
{
    // A node has had contact with the new history when it could reach one of its nodes, or its archive, for this long.
    private const int ContactMs = 4_000;

    private readonly SimulatedCluster _cluster = silos.Cluster;
    private Machine[] _left = [];
    private Machine[] _lost = [];

    // Whether the lost nodes have run without any contact to the new history.
    private bool _haveRunAlone;
    private History? _forced;

    /// <summary>For each node, the time from which the cluster itself has to keep what the node acknowledges.</summary>
    public Dictionary<int, long> KnowsSince { get; } = [];

    /// <summary>Restores a stopped node from an earlier backup; null: the remaining nodes keep their data.</summary>
    public Action<Machine>? Restore { get; init; }

    /// <summary>Waits until the archive shows the recovery that began a history; null without an archive.</summary>
    public Func<History?, Task>? WaitForArchive { get; init; }

    /// <summary>Whether the remaining nodes drop their whole logs before the others return, which then get snapshots.</summary>
    public bool Compacts { get; init; }

    public async Task RunAsync()
    {
        if (random.Chance(0.4))
        {
            writers.Idle.UnionWith(_cluster.Machines.Select(machine => machine.Id));
        }

        do
        {
            await _cluster.DelayAsync(1_000);
        } while (!_cluster.Groups.Skip(1).All(IsInItsPlace));

        ChooseLostNodes();
        Array.ForEach(_lost, lost => Array.ForEach(_left, left => Cut(lost, left)));
        await _cluster.DelayAsync(random.Pick([0, 300, 4_000]));
        _haveRunAlone = !random.Chance(0.7);
        Array.ForEach(_haveRunAlone ? [] : _lost, Stop);
        await PrepareRemainingNodesAsync();
        writers.Idle.ExceptWith(_left.Select(machine => machine.Id));
        if (random.Chance(0.3))
        {
            _cluster.Coverage.Count("histories: returns during the election");
            await Task.WhenAll(_lost.Select(ReturnSoonAsync).Append(TryForceAsync(_left[0])));
        }
        else
        {
            await ForceAndReturnAsync();
        }

        writers.Idle.Clear();
        await _cluster.DelayAsync(2_000);
    }

    /// <summary>Runs <c>transfer-leadership --yes</c> on a node, and gives it some seconds.</summary>
    public async Task TryForceAsync(Machine machine)
    {
        // Orleans would move the admin grain away from a node that is cut off.
        if (silos.AdminHost is { } host && _cluster.Network.IsCut(machine.Id, host.Id))
        {
            silos.AdminHost = null;
        }

        var request = new OperationRequest
        {
            Id = random.NextGuid(),
            Kind = OperationKind.TransferLeadership,
            Node = machine.Id,
            Who = OperatorConsole.Who,
            IsConfirmed = true,
        };
        _cluster.Trace.Line(machine.Id, $"OPERATOR forces an election");
        try
        {
            await ClusterTasks.IsRefusedAsync(writers.ClientOf(machine.Id).Administration.StartOperationAsync(request));
        }
        catch (LatticeException e) when (ClusterTasks.IsExpected(e))
        {
            _cluster.Coverage.Count("operations: unanswered");
        }

        await _cluster.DelayAsync(3_000);
    }

    private async Task ForceAndReturnAsync()
    {
        do
        {
            await TryForceAsync(_left[0]);
        } while (!_cluster.Groups.All(IsLedByRemainingNode));

        _forced = silos.Find(_left[0].Id)!.Host.History.Own;
        NoteKnowledge(_left);
        await _cluster.DelayAsync(random.Pick([0, 5_000]));
        if (random.Chance(0.6))
        {
            await ReturnToEachOtherAsync();
        }

        await (Compacts ? CompactAsync() : Task.CompletedTask);
        await Task.WhenAll(_lost.Select(ReturnSoonAsync));
        await _cluster.DelayAsync(ContactMs);
        NoteKnowledge(_lost);
        if (random.Chance(0.5))
        {
            _cluster.Coverage.Count("histories: returned nodes left alone");
            writers.Idle.Clear();
            Array.ForEach(_left, Stop);
            await _cluster.DelayAsync(5_000);
            Array.ForEach(_left, Start);
        }
    }

    private async Task CompactAsync()
    {
        _cluster.Coverage.Count("histories: returns after a compaction");

        // Meanwhile the new logs grow beyond those of the lost nodes.
        await _cluster.DelayAsync(10_000);
        foreach (NodeProcess process in _left.Select(machine => machine.Process).OfType<NodeProcess>())
        {
            process.AfterForReplicas(0, () =>
            {
                process.Core.Checkpoints.Flush();
                foreach (Replica replica in process.Core.Replicas)
                {
                    replica.Do(loop => loop.Compact(process.Core.Hold.Limit(replica.Group, replica.DurableIndex)));
                }
            });
        }

        await _cluster.DelayAsync(500);
    }

    private async Task ReturnToEachOtherAsync()
    {
        // The lost nodes may take a restored cluster in their archive for a copy. Nor does a history end if no group was recovered.
        History? history = silos.Find(_left[0].Id)!.Host.History.Own;
        bool learnsFromArchive = WaitForArchive is not null && Restore is null && history is null or { Branches: [_, ..] };
        await (learnsFromArchive ? WaitForArchive!(history) : Task.CompletedTask);
        _cluster.Coverage.Count($"histories: returns that reach {(learnsFromArchive ? "only the archive" : "nothing")}");
        _haveRunAlone |= !learnsFromArchive;
        Array.ForEach(_lost, Start);
        await _cluster.DelayAsync(ContactMs);
        NoteKnowledge(learnsFromArchive ? _lost : []);
        await _cluster.DelayAsync(2_000);
        Array.ForEach(_lost, lost => RequireSilenceOfFormerHistory(lost, history));
    }

    /// <summary>The check after the disaster comes too late for a node that halts when it meets the others.</summary>
    private void RequireSilenceOfFormerHistory(Machine lost, History? present)
    {
        bool hasJoined = present is not null && silos.Find(lost.Id)?.Host.HistoryId == present.Id;
        long knowsSince = KnowsSince.GetValueOrDefault(lost.Id, long.MaxValue);
        if (!hasJoined && writers.Acknowledged.Exists(write => write.Node == lost.Id && write.SentAt >= knowsSince))
        {
            throw new SimulationFailure($"Node {lost.Id} knew of the new history, and has acknowledged a write in the former one.");
        }
    }

    private async Task ReturnSoonAsync(Machine lost)
    {
        await _cluster.DelayAsync(random.Between(0, 5_000));
        foreach (Machine left in _left)
        {
            _cluster.Network.Heal(lost.Id, left.Id);
            _cluster.Network.Heal(left.Id, lost.Id);
        }

        _cluster.Trace.Line(lost.Id, $"FAULT ends: the node returns");
        Start(lost);
    }

    private async Task PrepareRemainingNodesAsync()
    {
        foreach (Machine machine in Restore is null ? [] : _left)
        {
            Stop(machine);
            Restore!(machine);
        }

        // New machines often start before their clock is set.
        NodeClock clock = _left[0].Clock;
        TimeSpan error = TimeSpan.FromHours(random.Pick([0, 0, -5, 5]));
        clock.Skew += error;
        _cluster.Clock.After(random.Between(5, 10) * VirtualClock.Second, () => clock.Skew -= error);
        Array.ForEach(_left, Start);
        await _cluster.DelayAsync(2_000);
    }

    /// <summary>Each group keeps a replica, and at least one loses its majority.</summary>
    private void ChooseLostNodes()
    {
        int[][] groups =
        [
            .. _cluster.Groups.Select(g => _cluster.Machines.Select(m => m.Id).Where(id => _cluster.Catalog.IsOn(g, id)).ToArray()),
        ];
        do
        {
            _left = [.. _cluster.Machines.Where(_ => random.Chance(0.4))];
        } while (groups.Any(nodes => CountLeft(nodes) == 0) || groups.All(nodes => 2 * CountLeft(nodes) > nodes.Length));

        _lost = [.. _cluster.Machines.Except(_left)];
        _cluster.Trace.Line(0, $"FAULT node {string.Join(", ", _lost.Select(machine => machine.Id))} are lost");

        int CountLeft(int[] nodes) => _left.Count(machine => nodes.Contains(machine.Id));
    }

    /// <summary>Otherwise the balancer could move the last replica away from the remaining nodes.</summary>
    private bool IsInItsPlace(uint group) =>
        _cluster.LeaderOf(group, out _)?.Configuration.Voters is { } voters
        && voters.Count == (_cluster.Profile.Replicas == 0 ? _cluster.Machines.Count : _cluster.Profile.Replicas)
        && voters.All(node => _cluster.Catalog.IsOn(group, node));

    private bool IsLedByRemainingNode(uint group) =>
        _left.Any(machine => machine.Process?.Core.Find(group)?.Status is { Role: RaftRole.Leader } led && led.Applied.Term == led.Term);

    private void NoteKnowledge(Machine[] machines)
    {
        if (_lost.Any(lost => lost.Process?.Core.History.Own?.HasOutlasted(_forced) == true))
        {
            AcceptContinuation();
            return;
        }

        Array.ForEach(machines, machine => KnowsSince.TryAdd(machine.Id, _cluster.Clock.Now));
    }

    /// <summary>Both histories acknowledge writes then, and those of one end up in a backup.</summary>
    private void AcceptContinuation()
    {
        if (!_haveRunAlone)
        {
            throw new SimulationFailure("The lost nodes have reached the new history since their start, and go on with the former one.");
        }

        _cluster.Coverage.Count("histories: majorities that went on");
        KnowsSince.Clear();
    }

    private void Cut(Machine one, Machine other)
    {
        _cluster.Network.Cut(one.Id, other.Id);
        _cluster.Network.Cut(other.Id, one.Id);
    }

    // A process starts and ends in an event of its own.
    private void Start(Machine machine)
    {
        machine.KeptDown = machine.IsAbandoned;
        _cluster.Clock.After(0, () => _cluster.Start(machine));
    }

    private void Stop(Machine machine)
    {
        machine.KeptDown = true;
        _cluster.PowerLost(machine, "in a disaster");
    }
}
