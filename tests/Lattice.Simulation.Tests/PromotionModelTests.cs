using static Lattice.Simulation.Tests.Spin;

namespace Lattice.Simulation.Tests;

/// <summary>The model of the promotion of a standby.</summary>
[Full(Part.Simulator)]
public sealed class PromotionModelTests
{
    [Fact]
    public async Task One_site_serves_or_one_command_makes_it_so_and_no_second_one_that_reaches_the_archive() =>
        AssertNoErrors(await CheckAsync("promotion.pml", "SOUND", FindAssertions));

    [Theory]
    [InlineData("OLD_MARK_CONFIRMS")]
    [InlineData("CONFIRM_BEFORE_ARCHIVE")]
    [InlineData("ANY_PAUSE_CONFIRMS")]
    [InlineData("RESUME_WITHOUT_SEGMENT")]
    [InlineData("NO_LOOK_AFTER_FREEZE")]
    [InlineData("LOOK_ENDS_BEFORE_DECISION")]
    [InlineData("ACCEPT_ANY_SEAL")]
    [InlineData("NO_RESUME")]
    [InlineData("NO_PROMOTION_WITHOUT_SOURCE")]
    public async Task The_promotion_needs_each_of_its_rules(string removedRule) =>
        Assert.Contains("assertion violated", await CheckAsync("promotion.pml", removedRule, FindAssertions), StringComparison.Ordinal);
}
