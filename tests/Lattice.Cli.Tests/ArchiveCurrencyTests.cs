using Lattice.Cli.Archives;

namespace Lattice.Cli.Tests;

public sealed class ArchiveCurrencyTests
{
    private const ulong Minute = 60_000;
    private const ulong Now = 1_800_000_000_000;

    [Theory]
    [InlineData(null)]
    [InlineData(7UL)]
    public void An_archive_that_is_still_written_has_no_problem(ulong? cluster) =>
        Assert.Null(ArchiveCurrency.FindProblem([(7, Now - (59 * Minute))], cluster, Now));

    [Fact]
    public void An_archive_that_ended_ten_days_ago_is_named_with_its_age() =>
        Assert.Contains("10d 0h ago", ArchiveCurrency.FindProblem([(7, Now - (14_400 * Minute))], null, Now), StringComparison.Ordinal);

    [Fact]
    public void The_archive_of_another_cluster_is_named() =>
        Assert.Contains("another cluster", ArchiveCurrency.FindProblem([(7, Now)], 8, Now), StringComparison.Ordinal);

    [Fact]
    public void The_writes_of_another_cluster_do_not_hide_the_end_of_the_own_ones() =>
        Assert.Contains("ends at", ArchiveCurrency.FindProblem([(8, Now - (61 * Minute)), (7, Now)], 8, Now), StringComparison.Ordinal);
}
