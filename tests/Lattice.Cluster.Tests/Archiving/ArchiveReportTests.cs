using Lattice.Grains;
using Lattice.Silo.Status;

namespace Lattice.Cluster.Tests.Archiving;

public sealed class ArchiveReportTests
{
    [Theory]
    [InlineData(64, null, false)]
    [InlineData(64, "The target is away.", false)]
    [InlineData(80, "The target is away.", true)]
    [InlineData(null, "The target is away.", true)]
    [InlineData(null, null, false)]
    [InlineData(301, null, true)]
    public void An_outage_is_reported_with_its_cause_when_writes_stay_away_from_the_archive(int? ageSeconds, string? failure, bool isOutage)
    {
        var report = new ArchiveReport(ageSeconds is null ? null : DateTimeOffset.UnixEpoch, ageSeconds, failure is null ? [] : [failure]);

        string? outage = report.DescribeOutage();

        Assert.Equal(isOutage, outage?.EndsWith(failure ?? "", StringComparison.Ordinal) == true);
    }

    [Fact]
    public void The_status_names_nodes_whose_settings_differ_but_not_those_of_an_earlier_version()
    {
        var usual = new NodeStatus
        {
            Node = 1,
            Reachable = true,
            ArchivedUntilMs = 1,
            ArchiveTarget = "s3://bucket/a",
            ArchiveKeyIds = ["k1"],
            ArchiveKeepDays = 14,
        };
        NodeStatus[] nodes =
        [
            usual,
            usual with
            {
                Node = 2,
                ArchiveTarget = "s3://bucket/a/",
            },
            usual with
            {
                Node = 3,
                ArchiveKeyIds = [],
                ArchiveKeepDays = 1,
            },
            new NodeStatus
            {
                Node = 4,
                Reachable = true,
                ArchivedUntilMs = 1,
            },
        ];

        Assert.Equal(
            [
                "[archive] key_file differs: node 1, 2 has the keys k1; node 3 has no key. Make it the same on all nodes.",
                "[archive] keep_days differs: node 1, 2 has 14; node 3 has 1. Make it the same on all nodes.",
            ],
            ArchiveReport.Of(nodes, clockMs: 1)!.Failures
        );
    }
}
