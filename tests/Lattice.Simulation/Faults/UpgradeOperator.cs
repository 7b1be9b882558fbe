using Lattice.Core.Consensus;
using Lattice.Core.Upgrade;
using Lattice.Core.Wire;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Faults;

/// <summary>
/// A rolling upgrade during the other faults. The operator upgrades nodes, rolls some back, and asks for the finalization at any time.
/// The former version is the present code, limited to a lower feature level. If the new version cannot work at that level, it raises the
/// data. The operator then still goes node by node, instead of stopping all, and never rolls back.
/// </summary>
internal sealed class UpgradeOperator(SimulatedCluster cluster, SeededRandom random, int level)
{
    private readonly LevelRange _former = new(level, level);
    private readonly long _pause = random.Pick([500L, 2_000L]) * VirtualClock.Millisecond;
    private bool _stopped;

    private bool HasOldData => level < FeatureLevels.Oldest;

    public bool IsFinalized => cluster.Machines.All(m => m.Process is { Alive: true, Core.Level: FeatureLevels.Newest });

    /// <summary>Stops a node of the former version that gets an entry of a later level. Its real binary could not read it.</summary>
    public static void ThrowIfUnreadable(Message message, LevelRange known)
    {
        foreach (Entry entry in message.Entries)
        {
            // A corruption may have changed the sender's entry since it was sent.
            if (entry.Kind == EntryKind.Command && EntryPayload.TryReadTime(entry.Data.Span, out _))
            {
                FeatureLevelException.ThrowIfNewer(message.To, entry.Data.Span[0], known);
            }
        }
    }

    /// <summary>A node of the former version has stopped at the cluster's level. The operator installs the new version.</summary>
    public static void Outdated(SimulatedCluster cluster, Machine machine, FeatureLevelException reason)
    {
        if (machine.BlocksUpgrade && machine.Corruption is null)
        {
            throw new SimulationFailure($"Feature level {reason.Level} is in use, although node {machine.Id} has never supported it.");
        }

        cluster.Coverage.Count("upgrade: rollbacks rejected");
        machine.FormerVersion = null;
        cluster.ProcessDied(machine, reason.Message);
    }

    /// <summary>Installs the former version. Called before the first node starts.</summary>
    public void InstallFormerVersion()
    {
        foreach (Machine machine in cluster.Machines)
        {
            (machine.FormerVersion, machine.BlocksUpgrade) = (_former, !HasOldData);
        }
    }

    public void Start() => cluster.Clock.After(random.Between(0L, 4L) * VirtualClock.Second, Next);

    /// <summary>Leaves the nodes at their versions, if these can work together.</summary>
    public void Stop()
    {
        _stopped = true;
        if (HasOldData)
        {
            cluster.Coverage.Count($"upgrade: data of level {level} raised");
            InstallOnRemainingNodes();
        }
    }

    /// <summary>Upgrades the remaining nodes, and asks for the finalization until it is done.</summary>
    public void Complete()
    {
        InstallOnRemainingNodes();

        if (!IsFinalized)
        {
            AskToFinalize();
            cluster.Clock.After(VirtualClock.Second, Complete);
        }
    }

    private void InstallOnRemainingNodes()
    {
        foreach (Machine machine in cluster.Machines.Where(m => m.FormerVersion is not null))
        {
            Install(machine, null);
        }
    }

    private void Next()
    {
        if (_stopped)
        {
            return;
        }

        if (IsFinalized)
        {
            cluster.Coverage.Count("upgrade: finalized during the faults");
            Install(random.Pick(cluster.Machines), _former);
            return;
        }

        cluster.Clock.After(random.Exponential(_pause), Next);
        List<Machine> former = [.. cluster.Machines.Where(m => m.FormerVersion is not null)];
        if (random.Chance(0.1) && !HasOldData)
        {
            Install(random.Pick(cluster.Machines), _former);
        }
        else if (former.Count > 0 && random.Chance(0.6))
        {
            Install(random.Pick(former), null);
        }
        else
        {
            AskToFinalize();
        }
    }

    private void Install(Machine machine, LevelRange? former)
    {
        cluster.Coverage.Count(former is null ? "upgrade: nodes upgraded" : "upgrade: nodes rolled back");
        cluster.Trace.Line(machine.Id, $"gets the version with level {former?.Newest ?? FeatureLevels.Newest}");
        machine.FormerVersion = former;
        machine.Process?.ShutDown();
    }

    private void AskToFinalize()
    {
        if (cluster.LeaderOf(0, out int leader) is not null && cluster[leader].Process is { } process)
        {
            process.Enter(() => process.Core.RaiseLevel(outcome => cluster.Coverage.Count($"upgrade: finalization {outcome}")));
        }
    }
}
