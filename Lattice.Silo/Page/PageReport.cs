using Lattice.Grains;
using Lattice.Protocol.Peers;
using Lattice.Silo.Status;

namespace Lattice.Silo.Page;

/// <summary>JSON format of <c>/api/cluster</c>, documented in <c>docs/internals/page.md</c>. Fields may only be added.</summary>
internal sealed record PageReport
{
    /// <summary>Maximum number of operations: running ones first, then the latest completed ones.</summary>
    public const int MaxOperations = 10;

    /// <summary>Maximum number of incidents.</summary>
    public const int MaxIncidents = 20;

    /// <summary>Id of the node that created the report.</summary>
    public required int Node { get; init; }

    /// <summary>Time of the report, in milliseconds since 1970.</summary>
    public required long At { get; init; }

    /// <summary>Interval of the load samples in milliseconds.</summary>
    public required long SampleMs { get; init; }

    /// <summary>Period that the load samples cover, in milliseconds.</summary>
    public required long HistoryMs { get; init; }

    /// <summary>Quorum state of the cluster in one line.</summary>
    public required string Majority { get; init; }

    /// <summary>Same content as <c>lattice status --json</c>.</summary>
    public required StatusReport Status { get; init; }

    /// <summary>Load of the nodes, ordered by id. Nodes without any samples are omitted.</summary>
    public required IReadOnlyList<LoadReport> Loads { get; init; }

    public required IReadOnlyList<ClusterEvent> Events { get; init; }

    public required IReadOnlyList<SilenceReport> Silences { get; init; }

    /// <summary>Latest incidents, as in <c>lattice admin incidents --json</c>; null: currently unavailable.</summary>
    public required IncidentsReport? Incidents { get; init; }

    /// <summary>Operations; null: currently unavailable.</summary>
    public required OperationsReport? Operations { get; init; }

    /// <summary>Same content as <c>lattice usage --json</c>; null without tokens.</summary>
    public TokenUsageReport? Usage { get; init; }
}

/// <summary>Last known load of a node.</summary>
internal sealed record LoadReport
{
    private const int Digits = 1;

    public required int Node { get; init; }

    public required string Page { get; init; }

    public required bool DiskFull { get; init; }

    public required VerificationReport Verification { get; init; }

    /// <summary>
    /// Rows of time (milliseconds since 1970), writes, reads and failures per second, p50 and p99 of writes and of reads in
    /// microseconds.
    /// </summary>
    public required IReadOnlyList<double[]> Samples { get; init; }

    /// <summary>Creates the report with the samples after the given time.</summary>
    public static LoadReport Of(NodeLoad load, long after) =>
        new()
        {
            Node = load.Node,
            Page = load.Page,
            DiskFull = load.DiskFull,
            Verification = new VerificationReport(
                load.Verifies,
                load.Divergences,
                load.VerificationP50Us,
                load.VerificationP99Us,
                load.ScrubRounds,
                load.ScrubDifference
            ),
            Samples = [.. load.Samples.Where(s => s.At > after).Select(Row)],
        };

    private static double[] Row(LoadPoint s) =>
        [
            s.At,
            Math.Round(s.WritesPerSecond, Digits),
            Math.Round(s.ReadsPerSecond, Digits),
            Math.Round(s.FailuresPerSecond, Digits),
            s.WriteP50Us,
            s.WriteP99Us,
            s.ReadP50Us,
            s.ReadP99Us,
        ];
}

/// <summary>Verification results of a node.</summary>
internal sealed record VerificationReport(
    bool Enabled,
    long Divergences,
    double P50Us,
    double P99Us,
    long ScrubRounds,
    string? ScrubDifference
);

/// <summary>Operations, newest first.</summary>
internal sealed record OperationsReport(IReadOnlyList<OperationOutput> Latest, string? JournalFailure);

/// <summary>Since when a node does not answer, in milliseconds since 1970, and why.</summary>
internal sealed record SilenceReport(int Node, long Since, string Reason);
