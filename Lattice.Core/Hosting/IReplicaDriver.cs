using Lattice.Core.Groups;
using Lattice.Core.Startup;

namespace Lattice.Core.Hosting;

/// <summary>Runs the replicas of a host in place of its threads, in the simulator.</summary>
internal interface IReplicaDriver
{
    /// <summary>Returns the scheduler of new replicas. It passes their events on to the host.</summary>
    INodeScheduler Intercept(INodeScheduler host);

    void Start(NodeCore core);

    void Stop();
}
