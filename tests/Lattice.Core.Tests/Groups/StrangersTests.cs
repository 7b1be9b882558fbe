using Lattice.Core.Consensus;
using Lattice.Core.Groups;
using Lattice.Core.Replication;
using Lattice.Core.Startup;

namespace Lattice.Core.Tests.Groups;

public sealed class StrangersTests
{
    [Fact]
    public void A_peer_is_no_stranger_after_the_cluster_has_accepted_another_incarnation_of_it()
    {
        ulong accepted = 1;
        var options = new NodeCoreOptions
        {
            DataDirectory = "data",
            Node = 1,
            Peers = [1, 2, 3],
        };
        var strangers = new Strangers(options, new NoTransport(), TimeProvider.System, _ => accepted);

        Assert.True(strangers.IsForeign(sender: 2, cluster: 7, own: 8));
        Assert.Equal([2], strangers.All.Keys);

        accepted = 2;
        Assert.Empty(strangers.All);
    }

    private sealed class NoTransport : IReplicaTransport
    {
        public void Send(uint group, Message message) { }

        public void Flush() { }

        public void FlushAll() { }
    }
}
