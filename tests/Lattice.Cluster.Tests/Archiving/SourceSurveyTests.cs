using System.Collections.Immutable;
using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Core.Consensus;
using Lattice.Core.Histories;

namespace Lattice.Cluster.Tests.Archiving;

public sealed class SourceSurveyTests
{
    private static readonly History First = new(2, [], []);
    private static readonly History Forced = After(id: 3, participants: [new Member(3, 1)]);
    private static readonly History Continued = After(id: 4, participants: []);

    [Theory]
    [InlineData(500, 500, true, true)]
    [InlineData(500, 450, true, true)]
    [InlineData(190, 210, true, true)]
    [InlineData(210, 190, true, true)]
    [InlineData(300, 500, true, false)]
    [InlineData(500, 300, false, false)]
    public async Task A_standby_follows_the_majority_beside_a_forced_election_unless_only_that_goes_on(
        ulong forcedUntil,
        ulong majorityUntil,
        bool followsMajority,
        bool hasRival
    )
    {
        foreach (bool isMajorityFirst in (bool[])[true, false])
        {
            using var folder = new TestFolder();
            using IArchiveTarget target = TargetAddress.Open(folder.Path);
            var root = new ArchiveRoot(new ObjectStore(target, TimeProvider.System, default), () => ArchiveKeys.None);
            await WriteAsync(root, 1, First, until: 100);
            await WriteAsync(root, isMajorityFirst ? 3 : 2, Forced, forcedUntil);
            await WriteAsync(root, isMajorityFirst ? 2 : 3, Continued, majorityUntil);

            SourceSurvey survey = await SourceSurvey.TakeAsync(root);

            Assert.Equal((followsMajority ? Continued : Forced).Id, survey.Current!.Header.History!.Id);
            Assert.Equal(hasRival, survey.Rival is not null);
        }
    }

    private static History After(ulong id, Member[] participants) =>
        new(id, [new Branch(id, First.Id, 0, IsRestore: false, participants, [], [], [])], []);

    /// <summary>Times are in seconds.</summary>
    private static async Task WriteAsync(ArchiveRoot root, int number, History history, ulong until)
    {
        ulong beganMs = number == 1 ? 1_000UL : 200_000;
        var header = new TimelineHeader(
            (ulong)number,
            9,
            "shop",
            beganMs,
            false,
            TimelineCause.Gap,
            Replaces: number == 1 ? 0 : 1,
            history
        );
        Timeline timeline = (await root.BeginAsync(number, header))!;
        var segment = new Segment
        {
            CompleteMs = until * 1000,
            Ends = ImmutableSortedDictionary<uint, LogPosition>.Empty,
            Incarnations = [],
        };
        Assert.True(await timeline.AppendAsync(segment));
    }
}
