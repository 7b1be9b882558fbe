using Lattice.Cli.Configuration;

namespace Lattice.Cli.Tests;

public sealed class EphemeralPortsTests
{
    [Theory]
    [InlineData(30001, false)]
    [InlineData(32768, true)]
    [InlineData(36111, false)]
    [InlineData(40005, false)]
    [InlineData(60999, true)]
    [InlineData(61000, false)]
    public void A_port_is_ephemeral_within_the_range_unless_it_is_reserved(int port, bool isEphemeral) =>
        Assert.Equal(isEphemeral, new EphemeralPorts("32768\t60999\n", "36111,40000-40010\n").Contain(port));
}
