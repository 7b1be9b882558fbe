using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Grains.Requests;
using Lattice.Simulation.Clients;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>A client of a <see cref="QuietCluster"/> that calls the leader of a group and retries when a call is lost.</summary>
internal static class QuietClient
{
    private const long Timeout = 60 * VirtualClock.Second;

    /// <summary>Waits for a leader of the group and returns its node.</summary>
    public static int LeaderOf(this SimulatedCluster cluster, VirtualClock clock, uint group)
    {
        int leader = 0;
        Assert.True(clock.RunUntil(clock.Now + Timeout, () => cluster.LeaderOf(group, out leader) is not null), "nobody leads");
        return leader;
    }

    /// <summary>Writes the catalog that a plan returns for the current one and the members.</summary>
    public static void Order(this SimulatedCluster cluster, VirtualClock clock, Func<SystemCatalog, Configuration, SystemCatalog> plan)
    {
        byte[] key = Encoding.UTF8.GetBytes(SystemCatalog.Key);
        SystemCatalog next = plan(cluster.Catalog, cluster.LeaderOf(0, out _)!.Configuration);
        cluster.WriteUntilDone(clock, SystemCatalog.Group, SystemRecordBatch.Write(key, next.Encode()));
    }

    /// <summary>Retries a batch of one command until it is executed.</summary>
    /// <returns>The command's revision.</returns>
    public static ulong WriteUntilDone(this SimulatedCluster cluster, VirtualClock clock, uint group, byte[] batch)
    {
        Reply reply = default;
        long end = clock.Now + Timeout;
        do
        {
            bool isAnswered = false;
            cluster.Call(cluster.LeaderOf(clock, group), CallKind.Write, group, batch, answer => (reply, isAnswered) = (answer, true));
            clock.RunUntil(clock.Now + VirtualClock.Second, () => isAnswered);
        } while (reply.Payload.IsEmpty && clock.Now < end);

        Assert.Equal(ReplyStatus.Ok, reply.Status);
        return Assert.Single(WriteBatch.DecodeResults(reply.Payload)).Revision;
    }
}
