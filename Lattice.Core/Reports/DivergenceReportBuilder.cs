using System.Globalization;
using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.Tracing;
using Lattice.Core.Verification;

namespace Lattice.Core.Reports;

/// <summary>Node, version and time of a report.</summary>
/// <param name="Build">Hash that identifies the node's code and runtime.</param>
/// <param name="When">Time of detection.</param>
/// <param name="RedactValues">Whether to omit values.</param>
public sealed record ReportOrigin(
    string Version,
    string Build,
    string Cluster,
    int Node,
    ulong Incarnation,
    DateTimeOffset When,
    bool RedactValues
);

/// <summary>State of the replica when it was fenced.</summary>
/// <param name="Applied">Last entry applied to the retained state.</param>
public readonly record struct ReplicaStanding(RaftRole Role, ulong Term, ulong Applied);

/// <summary>Builds a report from a divergence and the evidence collected since.</summary>
public static class DivergenceReportBuilder
{
    private const int MaxKeys = 100;

    /// <summary>Builds the report, without an analysis.</summary>
    public static DivergenceReport Build(ReportOrigin origin, ReplicaStanding standing, Divergence divergence)
    {
        ArgumentNullException.ThrowIfNull(origin);
        ArgumentNullException.ThrowIfNull(divergence);
        var report = new DivergenceReport
        {
            Id = string.Create(
                CultureInfo.InvariantCulture,
                $"{origin.When:yyyyMMddTHHmmss}-node{origin.Node}{(divergence.Group is { } number ? $"-group{number}" : "")}"
            ),
            When = origin.When,
            Version = origin.Version,
            Build = origin.Build,
            Cluster = origin.Cluster,
            Node = origin.Node,
            Incarnation = origin.Incarnation.ToString("x16", CultureInfo.InvariantCulture),
            Group = divergence.Group,
            Role = standing.Role,
            Term = standing.Term,
            Index = divergence.Entry.Index,
            AppliedIndex = standing.Applied,
            Detection = new DivergenceDetection
            {
                Kind = divergence.Kind,
                Phase = divergence.Phase,
                Message = divergence.Message,
                Rule = divergence.Rule,
                Facts = divergence.Facts,
                File = divergence.File,
            },
            Verdict = divergence.Verdict,
            Digests = Digests(divergence),
            Buckets = [.. divergence.Buckets.Select(Bucket)],
            Keys =
            [
                .. divergence
                    .Records.Take(MaxKeys)
                    .Select(record => RecordComparison.Compare(divergence.Group ?? TraceEvent.NodeLevel, record, redact: false)),
            ],
            Command = divergence.Command,
            Effects = divergence.Effects,
            Checks = divergence.Checks,
            Nodes = divergence.Nodes,
        };
        return origin.RedactValues ? report.WithoutValues() : report;
    }

    private static List<ReportedDigest> Digests(Divergence divergence)
    {
        UInt128? majority = divergence
            .Digests.GroupBy(d => d.Digest)
            .Where(g => 2 * g.Count() > divergence.Digests.Count)
            .Select(g => (UInt128?)g.Key)
            .FirstOrDefault();
        return
        [
            .. divergence.Digests.Select(d => new ReportedDigest(
                d.Node,
                d.Index,
                RecordComparison.Hex(d.Digest),
                majority is null ? null : d.Digest == majority
            )),
        ];
    }

    private static ReportedBucket Bucket(DivergentBucket bucket) =>
        new(
            bucket.Bucket,
            bucket.Own is { } own ? RecordComparison.Hex(own) : null,
            bucket.Expected is { } expected ? RecordComparison.Hex(expected) : null
        );
}
