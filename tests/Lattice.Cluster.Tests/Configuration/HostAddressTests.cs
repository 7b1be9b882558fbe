using System.Net;
using Lattice.Embedded.Connections;

namespace Lattice.Cluster.Tests.Configuration;

/// <summary>Selects the address on which a node listens from those of its host name.</summary>
public sealed class HostAddressTests
{
    [Theory]
    [InlineData("127.0.0.1", "::1", "127.0.0.1")]
    [InlineData("10.0.0.1", "127.0.1.1", "10.0.0.1")]
    [InlineData("10.0.0.1", "10.0.0.9", "2001:db8::1", "10.0.0.1")]
    [InlineData("2001:db8::1", "127.0.1.1", "2001:db8::1")]
    [InlineData("127.0.1.1", "10.0.0.9", "127.0.1.1")]
    [InlineData("10.0.0.9", "10.0.0.9")]
    public void A_node_listens_on_the_address_that_others_use(string expected, params string[] known)
    {
        IPAddress[] own = [IPAddress.Parse("10.0.0.1"), IPAddress.Parse("2001:db8::1")];
        Assert.Equal(expected, HostAddress.Choose(known.Select(IPAddress.Parse), own.Contains).ToString());
    }

    [Fact]
    public void A_node_waits_while_its_name_has_the_address_of_a_former_host()
    {
        var answers = new Queue<IPAddress>([IPAddress.Parse("192.0.2.1"), IPAddress.Loopback]);

        Assert.Equal(IPAddress.Loopback, HostAddress.Resolve("node-1", lookUp: _ => [answers.Dequeue()]));
    }
}
