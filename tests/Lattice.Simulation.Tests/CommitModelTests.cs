using static Lattice.Simulation.Tests.Spin;

namespace Lattice.Simulation.Tests;

/// <summary>The models of transactions over groups.</summary>
[Full(Part.Simulator)]
public sealed class CommitModelTests
{
    private const string FindDeadlocks = "gcc -DSAFETY -o pan pan.c && ./pan";

    // -f: a process that can always continue does so at some time.
    private const string FindStarvation = "gcc -DNP -DNFAIR=4 -DNOREDUCE -o pan pan.c && ./pan -l -f";

    [Fact]
    public async Task No_order_of_events_breaks_a_transaction_over_groups() =>
        AssertNoErrors(await CheckAsync("commit.pml", "SOUND", FindAssertions));

    [Theory]
    [InlineData(FindDeadlocks)]
    [InlineData(FindStarvation)]
    public async Task Every_transaction_and_page_ends(string search) => AssertNoErrors(await CheckAsync("waits.pml", "SOUND", search));

    [Theory]
    [InlineData("WAIT_IN_ANY_GROUP", FindDeadlocks, "invalid end state")]
    [InlineData("PIECES_IN_ANY_ORDER", FindDeadlocks, "invalid end state")]
    [InlineData("RESERVATION_FOR_ALL", FindDeadlocks, "invalid end state")]
    [InlineData("NO_WAIT_WITHOUT_LOCKS", FindStarvation, "non-progress cycle")]
    [InlineData("NO_RESERVATION", FindStarvation, "non-progress cycle")]
    public async Task The_waits_need_each_of_their_rules(string removedRule, string search, string finding) =>
        Assert.Contains($"pan:1: {finding}", await CheckAsync("waits.pml", removedRule, search), StringComparison.Ordinal);

    [Theory]
    [InlineData("LATE_BEGIN")]
    [InlineData("RECOVERY_OF_0_4")]
    [InlineData("LATE_DECISION")]
    [InlineData("ABORT_IF_UNKNOWN")]
    [InlineData("EARLY_END")]
    [InlineData("IGNORED_BARRIER")]
    [InlineData("NO_SESSION")]
    public async Task The_protocol_needs_each_of_its_rules(string removedRule) =>
        Assert.Contains("assertion violated", await CheckAsync("commit.pml", removedRule, FindAssertions), StringComparison.Ordinal);
}
