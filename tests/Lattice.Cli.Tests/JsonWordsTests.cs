using System.Text.Json.Serialization.Metadata;
using Lattice.Core.Consensus;
using Lattice.Core.Tracing;
using Lattice.Core.Verification;
using Lattice.Grains;
using Lattice.Silo.Status;

namespace Lattice.Cli.Tests;

/// <summary>
/// The words in the output of <c>--json</c>, as docs/json-output.md lists them. Scripts compare them, so an existing one must not change.
/// </summary>
public sealed class JsonWordsTests
{
    [Fact]
    public void Every_field_is_documented()
    {
        string page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "json-output.md"));
        string[] fields =
        [
            .. from type in typeof(CliJson).GetProperties()
            where type.PropertyType.IsAssignableTo(typeof(JsonTypeInfo))
            from field in ((JsonTypeInfo)type.GetValue(CliJson.Lines)!).Properties
            where field.Get is not null
            select field.Name,
        ];

        Assert.Contains("keptAsBytes", fields);

        // Only the HTTP API has this field.
        string[] missing = [.. fields.Except(["resultsLost"]).Where(name => !page.Contains($"`{name}`", StringComparison.Ordinal))];
        Assert.True(missing is [], $"docs/json-output.md lacks these fields: {string.Join(", ", missing)}");
    }

    [Fact]
    public void A_status_has_the_documented_words()
    {
        AssertWords<ClusterHealth>("Healthy Degraded Unavailable Unknown");
        AssertWords<RaftRole>("Follower PreCandidate Candidate Leader Learner Recovering Removed");
        AssertWords<VerificationState>("Off Unproven Agrees Arbitrating NoMajority Diverged");
        AssertWords<DigestAgreement>("NothingToCompare NoCommonEntry Agree Differ NoMajority");
    }

    [Fact]
    public void An_operation_has_the_documented_words()
    {
        Assert.Equal(["waiting", "running", "done", "failed"], Enum.GetValues<OperationState>().Select(OperationOutput.Word));
    }

    [Fact]
    public void An_incident_has_the_documented_words()
    {
        Assert.Equal(
            ["halt open", "difference open", "no-majority open"],
            Enum.GetValues<IncidentKind>().Select(kind => Words(IncidentReport.Of(Of(kind))))
        );
        Assert.Equal("halt resolved", Words(IncidentReport.Of(Of(IncidentKind.Halt) with { ResolvedAt = DateTimeOffset.UnixEpoch })));

        static string Words(IncidentReport report) => $"{report.Kind} {report.State}";

        static Incident Of(IncidentKind kind) =>
            new()
            {
                Id = "1",
                At = DateTimeOffset.UnixEpoch,
                Group = 1,
                Kind = kind,
            };
    }

    [Fact]
    public void A_trace_has_the_documented_words() =>
        AssertWords<TraceKind>(
            "None Boot ReplicaOpened VoteCast VoteRefused VoteReceived VoteDenied BecameFollower BecameCandidate BecameLeader "
                + "BecameNonVoter LeaderLearnt Appended AppendReceived AppendRefused AppendDenied CommitAdvanced Applied "
                + "ConfigurationApplied ProposalRefused SnapshotSent SnapshotDelivered SnapshotFailed SnapshotBegun SnapshotInstalled "
                + "DigestAgreed DigestDiffered FrameDropped InvariantViolated Drill Fence"
        );

    private static void AssertWords<T>(string expected)
        where T : struct, Enum => Assert.Equal(expected.Split(' ').Order(), Enum.GetNames<T>().Order());
}
