using Lattice.Core.Threading;
using Lattice.Node.Admission;
using Lattice.Node.Applications;
using Lattice.Node.Archiving;
using Lattice.Node.Backup;
using Lattice.Node.Calls;
using Lattice.Node.Hosting;
using Lattice.Node.LifeCycle;
using Lattice.Node.Operations;
using Lattice.Node.Peers;
using Lattice.Node.Routing;
using Lattice.Node.Shards;
using Lattice.Node.Status;
using Lattice.Node.Telemetry;
using Lattice.Node.Tokens;
using Lattice.Node.Usage;
using Lattice.Node.Verifiers;
using Lattice.Node.Withdrawals;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node;

public static class NodeServices
{
    /// <summary>
    /// Adds a node. Its host adds the <see cref="NodeInfo"/>, the <see cref="NodeLifeCycle"/> and its replicas, a clock, the
    /// <see cref="Protocol.Peers.IPeerProcesses"/>, and the implementations of this project's interfaces.
    /// </summary>
    public static IServiceCollection AddLatticeNode(this IServiceCollection services) =>
        services
            .AddSingleton(static _ => BackgroundTimeProvider.Shared)
            .AddPeers()
            .AddWithdrawals()
            .AddTelemetry()
            .AddRouting()
            .AddVerifiers()
            .AddStatus()
            .AddOperations()
            .AddBackup()
            .AddArchiving()
            .AddTokens()
            .AddUsage()
            .AddCalls()
            .AddAdmission()
            .AddShards()
            .AddApplications()
            .AddLifeCycle();
}
