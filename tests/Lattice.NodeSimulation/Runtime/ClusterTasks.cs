using Lattice.Client;
using Lattice.NodeSimulation.Checks;
using Lattice.Simulation;

namespace Lattice.NodeSimulation.Runtime;

/// <summary>Runs asynchronous code in a simulated cluster.</summary>
internal static class ClusterTasks
{
    private const long Timeout = 180 * VirtualClock.Second;

    /// <summary>Runs a seed, and ends its processes.</summary>
    public static RunReport Execute(this SimulatedCluster cluster, ulong seed, Action run)
    {
        string? failure = null;
        try
        {
            cluster.Clock.Confine(run);
        }
        catch (SimulationFailure e)
        {
            failure = e.InnerException is { } inner ? $"{e.Message}{Environment.NewLine}{inner}" : e.Message;
        }

        cluster.Machines.ToList().ForEach(machine => machine.Process?.Die());
        TimeSpan simulated = TimeSpan.FromMicroseconds(cluster.Clock.Now);
        failure ??= MeterCheck.FindLeak();
        return new RunReport(seed, failure, cluster.Trace.Fingerprint, simulated, cluster.Clock.Executed, cluster.Coverage);
    }

    /// <summary>Ends the run. Only an event can do that.</summary>
    public static void Fail(this SimulatedCluster cluster, string message, Exception? cause = null) =>
        cluster.Clock.After(0, () => throw cause as SimulationFailure ?? new SimulationFailure(message, cause));

    /// <summary>Starts work whose exception fails the run.</summary>
    public static async Task Spawn(this SimulatedCluster cluster, Func<Task> work)
    {
        try
        {
            await Task.Run(work);
        }
        catch (Exception e)
        {
            cluster.Fail(e.Message, e);
            await new TaskCompletionSource().Task;
        }
    }

    /// <summary>Runs the cluster until the work is done.</summary>
    public static void Await(this SimulatedCluster cluster, string what, Func<Task> work)
    {
        Task done = cluster.Spawn(work);
        if (!cluster.Clock.RunUntil(cluster.Clock.Now + Timeout, () => done.IsCompleted))
        {
            throw new SimulationFailure($"No progress: {what}.{Environment.NewLine}{new ConvergenceCheck(cluster).Describe()}");
        }
    }

    public static Task DelayAsync(this SimulatedCluster cluster, long milliseconds) =>
        Task.Delay(TimeSpan.FromMilliseconds(milliseconds), cluster.Clock);

    /// <summary>Whether a call of the client may fail like this during faults.</summary>
    public static bool IsExpected(Exception e) =>
        e is LatticeTimeoutException or LatticeUnavailableException or LatticeOverloadedException or LatticeDiskFullException;

    /// <summary>Returns whether the cluster has not made an administrative change.</summary>
    public static async Task<bool> IsRefusedAsync(Task change)
    {
        try
        {
            await change;
            return false;
        }
        catch (LatticeAdminException)
        {
            return true;
        }
    }

    public static async Task<T> RetryAsync<T>(this SimulatedCluster cluster, Func<Task<T>> call)
    {
        while (true)
        {
            try
            {
                return await call();
            }
            catch (LatticeException e) when (IsExpected(e))
            {
                cluster.Trace.Line(0, $"a call is repeated: {e.Message}");
                await cluster.DelayAsync(200);
            }
        }
    }
}
