using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.Reports;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Tests.State;
using static Lattice.Core.Tests.State.StateFixture;

namespace Lattice.Core.Tests.Verification;

/// <summary>Merging the evidence of all nodes into a divergence report.</summary>
public sealed class PeerEvidenceTests
{
    private const uint Group = 3;

    private static readonly Divergence Found = new()
    {
        Kind = DivergenceKind.PeerDigest,
        Phase = DivergencePhase.Exchange,
        Group = Group,
        Entry = new LogPosition(7, 2),
        Message = "It differs.",
        Verdict = DivergenceVerdict.Minority,
        Digests = [new ReplicaDigest(2, 7, 20), new ReplicaDigest(1, 7, 10)],
        Records = [new DivergentRecord("k"u8.ToArray(), null, null, IsExpectedKnown: false)],
    };

    [Fact]
    public void The_report_contains_every_node_that_replied_with_its_digest_at_the_same_entry()
    {
        PeerEvidenceRequest request = PeerEvidenceComparison.Ask(Found, applied: 6);
        Divergence joined = PeerEvidenceComparison.Join(Found, request, Says(2, digest: 99), [Says(3, digest: 10), Says(1, digest: 77)]);

        Assert.Equal(7UL, request.DigestAt);
        Assert.Equal([1, 2, 3], joined.Nodes.Select(n => n.Node));

        // Digests collected during the arbitration remain valid.
        Assert.Equal([(1, (UInt128)10), (2, (UInt128)20), (3, (UInt128)10)], joined.Digests.Select(d => (d.Node, d.Digest)));
        DivergenceReport report = Report(joined);
        Assert.Equal([true, false, true], report.Digests.Select(d => d.AgreesWithMajority!.Value));
        Assert.Equal(DivergenceVerdict.Minority, report.Verdict);
    }

    [Fact]
    public void Without_a_suspect_entry_the_digests_after_the_last_applied_one_are_compared()
    {
        Divergence scrubbed = Found with { Kind = DivergenceKind.RecordChecksum, Digests = [], Entry = default };
        Assert.Equal(6UL, PeerEvidenceComparison.Ask(scrubbed, applied: 6).DigestAt);
        Assert.Equal(7UL, PeerEvidenceComparison.Ask(scrubbed with { OwnDigest = 5, Entry = new LogPosition(7, 2) }, applied: 6).DigestAt);
    }

    [Theory]
    [InlineData(5, 5, 5, true)]
    [InlineData(5, 5, 6, false)]
    [InlineData(0, 5, 5, null)]
    [InlineData(5, 0, 0, null)]
    public void The_report_says_if_known_whether_the_logs_have_the_same_entry(ulong own, ulong one, ulong other, bool? same)
    {
        Divergence joined = PeerEvidenceComparison.Join(
            Found,
            PeerEvidenceComparison.Ask(Found, 6),
            Says(2, entry: own),
            [Says(1, entry: one), Says(3, entry: other)]
        );
        Assert.Equal(same, joined.Checks.SameEntryBytesOnPeers);
    }

    [Fact]
    public void Nodes_with_the_same_fault_are_counted_and_without_replies_the_count_is_unknown()
    {
        PeerEvidenceRequest request = PeerEvidenceComparison.Ask(Found, 6);
        Assert.Equal(
            1,
            PeerEvidenceComparison
                .Join(Found, request, Says(2, isAffected: true), [Says(1, isAffected: true), Says(3)])
                .Checks.OtherReplicasAffected
        );
        Assert.Null(PeerEvidenceComparison.Join(Found, request, Says(2, isAffected: true), []).Checks.OtherReplicasAffected);
    }

    [Fact]
    public void Nodes_that_have_not_reached_the_entry_can_be_asked_again()
    {
        PeerEvidenceRequest request = PeerEvidenceComparison.Ask(Found, 6);
        Assert.True(PeerEvidenceComparison.IsIncomplete(request, [Says(1, digest: 10), Says(3)]));
        Assert.False(PeerEvidenceComparison.IsIncomplete(request, [Says(1, digest: 10)]));
    }

    [Fact]
    public void Request_and_reply_survive_encoding_and_decoding()
    {
        PeerEvidenceRequest request = EvidenceCodec.DecodePeerEvidenceRequest(EvidenceCodec.Encode(PeerEvidenceComparison.Ask(Found, 6)));
        Assert.Equal((Group, DivergenceKind.PeerDigest, 7UL, 7UL), (request.Group, request.Kind, request.DigestAt, request.Entry));
        Assert.Equal("k"u8.ToArray(), Assert.Single(request.Keys).ToArray());
        PeerEvidence said = EvidenceCodec.DecodePeerEvidence(
            EvidenceCodec.Encode(Says(3, digest: UInt128.MaxValue, entry: 8, isAffected: true))
        );
        Assert.Equal((3, UInt128.MaxValue, (UInt128)8, true), (said.Node.Node, said.Digest!.Value, said.EntryHash!.Value, said.IsAffected));
        Assert.Equal(FormatVersions.All, said.Node.Formats);
    }

    [Fact]
    public void Faults_of_the_whole_node_are_assigned_to_no_group()
    {
        DivergenceReport report = Report(
            Found with
            {
                Kind = DivergenceKind.SnapshotFile,
                Group = null,
                Verdict = DivergenceVerdict.SelfEvident,
                File = "/a/latest.snap",
                Digests = [],
                Records = [],
            }
        );
        Assert.Null(report.Group);
        Assert.DoesNotContain("group", report.Id, StringComparison.Ordinal);
        Assert.DoesNotContain(
            "Group",
            DivergenceReportText.Format(report with { Analysis = new ReportedAnalysis { Rules = RuleBasedAnalyzer.Analyze(report) } }),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void The_buckets_of_a_report_have_the_actual_and_the_expected_digest()
    {
        using var wrong = new StateFixture();
        using var healthy = new StateFixture();
        foreach (StateFixture fixture in new[] { wrong, healthy })
        {
            fixture.Put("a", "1");
            fixture.Put("b", "2");
        }

        byte[] row = wrong.Engine.Get(wrong.Machine.Keys.Record(B("a")))!;
        row[^1] ^= 1;
        wrong.Machine.Records.Overwrite(B("a"), row);
        using GroupSnapshot own = wrong.Machine.OpenSnapshot();
        using GroupSnapshot theirs = healthy.Machine.OpenSnapshot();
        BucketRequest request = DivergenceLocator.Ask(own);
        var found = new Divergence
        {
            Kind = DivergenceKind.RecordChecksum,
            Phase = DivergencePhase.Scrub,
            Group = own.Group,
            Message = "It is damaged.",
            Records = [new DivergentRecord(B("a"), row, null, IsExpectedKnown: false)],
        };
        int bucket = DigestTable.BucketOf(B("a"));
        UInt128 right = theirs.ReadDigests().Sums[bucket];

        DivergentBucket narrowed = Assert.Single(
            DivergenceLocator.Narrow(found, own, request, BucketComparison.Answer(theirs, request)).Buckets
        );
        Assert.Equal((bucket, right, true), (narrowed.Bucket, narrowed.Expected!.Value, narrowed.Own is { } sum && sum != right));

        // The other replica has applied more entries. The digest that is stored here still identifies the correct rows.
        healthy.Put("a", "3");
        using GroupSnapshot later = healthy.Machine.OpenSnapshot();
        Assert.Equal(
            right,
            Assert.Single(DivergenceLocator.Narrow(found, own, request, BucketComparison.Answer(later, request)).Buckets).Expected!.Value
        );
    }

    [Fact]
    public void The_head_of_a_large_record_is_not_reported_as_damaged()
    {
        using var wrong = new StateFixture();
        using var healthy = new StateFixture();
        wrong.Put("a", new string('a', RecordRows.LargeValueBytes));
        healthy.Put("a", "1");
        Assert.True(
            RecordRows.TryReadHead(
                wrong.Machine.Keys.Record(B("a")),
                wrong.Engine.Get(wrong.Machine.Keys.Record(B("a")))!,
                out StateRecord head
            )
        );
        Assert.True(
            ChecksumsHold(
                wrong,
                healthy,
                new DivergentRecord(B("a"), head.Row, healthy.Engine.Get(healthy.Machine.Keys.Record(B("a"))), IsExpectedKnown: true)
            )
        );
    }

    [Fact]
    public void A_damaged_record_with_the_length_of_a_head_is_reported_as_damaged()
    {
        using var wrong = new StateFixture();
        using var healthy = new StateFixture();
        wrong.Put("a", new string('a', RecordRows.HeadValueBytes));
        healthy.Put("a", new string('a', RecordRows.HeadValueBytes));
        byte[] row = wrong.Engine.Get(wrong.Machine.Keys.Record(B("a")))!;
        row[^1] ^= 1;
        wrong.Machine.Records.Overwrite(B("a"), row);
        Assert.False(ChecksumsHold(wrong, healthy));
    }

    private static bool? ChecksumsHold(StateFixture wrong, StateFixture healthy, params DivergentRecord[] records)
    {
        using GroupSnapshot own = wrong.Machine.OpenSnapshot();
        using GroupSnapshot theirs = healthy.Machine.OpenSnapshot();
        BucketRequest request = DivergenceLocator.Ask(own);
        var found = new Divergence
        {
            Kind = DivergenceKind.PeerDigest,
            Phase = DivergencePhase.Exchange,
            Group = own.Group,
            Message = "It differs.",
            Records = records,
        };
        return DivergenceLocator.Narrow(found, own, request, BucketComparison.Answer(theirs, request)).Checks.RecordChecksumsHold;
    }

    private static DivergenceReport Report(Divergence divergence) =>
        DivergenceReportBuilder.Build(
            new ReportOrigin("1.0", "", "lattice", 2, 1, DateTimeOffset.UnixEpoch, RedactValues: false),
            new ReplicaStanding(RaftRole.Follower, 2, 6),
            divergence
        );

    private static PeerEvidence Says(int node, UInt128? digest = null, ulong entry = 0, bool isAffected = false) =>
        new(
            new ReportedNode
            {
                Node = node,
                Version = "1.0",
                Build = "",
                Formats = FormatVersions.All,
                UptimeSeconds = 1,
            },
            digest,
            entry == 0 ? null : entry,
            isAffected
        );
}
