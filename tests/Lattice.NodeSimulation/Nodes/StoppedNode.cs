using Lattice.Node.LifeCycle;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>Runs an operator's command on the machine of a stopped node.</summary>
internal static class StoppedNode
{
    /// <summary>Returns false if the command was killed, the power failed during it, or the disk refused.</summary>
    public static bool Run(Silos silos, Machine machine, SeededRandom random, Action<NodeLifeCycle> command)
    {
        machine.Power.TurnOn();
        bool isDone = TryRun(silos, machine, command);

        // What a command has reported as done must also survive a power failure right after it.
        if (random.Chance(0.5))
        {
            machine.PowerLost();
        }
        else
        {
            machine.ProcessDied();
        }

        machine.Power.TurnOn();
        return isDone;
    }

    private static bool TryRun(Silos silos, Machine machine, Action<NodeLifeCycle> command)
    {
        bool isDiskFaulty = machine.Disk is not { Capacity: long.MaxValue, FailSyncs: false, ReadFailure: 0 };
        try
        {
            command(new NodeLifeCycle(silos.Describe(machine), machine.Disk, machine.Clock, new RunLog(silos.Cluster, machine)));
            return true;
        }
        catch (Exception e) when (e is PowerFailedException || (e is IOException && isDiskFaulty))
        {
            silos.Cluster.Trace.Line(machine.Id, $"the command ends: {e.Message}");
            return false;
        }
        catch (Exception e) when (e is not SimulationFailure)
        {
            throw new SimulationFailure($"A command failed on node {machine.Id}: {e.Message}", e);
        }
    }
}
