using System.Globalization;
using System.Text.Json.Serialization;
using Lattice.Archive.Format;
using Lattice.Node.Hosting;
using Lattice.Node.Standby;

namespace Lattice.Silo.Status;

/// <summary>One node of a standby, for <c>lattice status</c> and the page. Documented in <c>docs/json-output.md</c>.</summary>
/// <param name="Node">Its id.</param>
/// <param name="Phase">One of <see cref="StandbyPhase"/> in lower case, or <c>unreachable</c>.</param>
public sealed record StandbyNodeReport(int Node, string Phase)
{
    public string? Source { get; init; }

    public bool Promotable { get; init; }

    /// <summary>It has every write that the primary has acknowledged before this time.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>The last such time at which its digests were those of the primary.</summary>
    public DateTimeOffset? DigestsMatchedUntil { get; init; }

    public int? DelayMinutes { get; init; }

    /// <summary>Bytes that it has read of the snapshot which it loads: first from the source, then from its own copy.</summary>
    public long? LoadedBytes { get; init; }

    public IReadOnlyList<string> Problems { get; init; } = [];

    public IReadOnlyList<string> SecurityWarnings { get; init; } = [];

    /// <param name="node">Its id.</param>
    /// <param name="status">Null if the node does not answer.</param>
    public static StandbyNodeReport Of(int node, StandbyStatus? status) =>
        status is null
            ? new(node, "unreachable")
            : new(node, status.Phase.ToString().ToLowerInvariant())
            {
                Source = status.Source,
                Promotable = status.IsPromotable,
                Until = TimeOf(status.UntilMs, status),
                DigestsMatchedUntil = TimeOf(status.MatchedMs, status),
                DelayMinutes = (int)status.Delay.TotalMinutes,
                LoadedBytes = status.LoadedBytes,
                Problems = [.. status.DescribeProblems().Append(DescribeRequest(status)).OfType<string>()],
                SecurityWarnings = status.IsInsecure ? [Protection.InsecureNotice] : [],
            };

    /// <summary>Returns one line about the node, without its problems.</summary>
    public string Describe(DateTimeOffset now)
    {
        string?[] facts =
        [
            Phase,
            Until is { } until
                ? Invariant($"has every write until {Text(until)} ({Math.Max(0, (now - until).TotalSeconds):0} s ago)")
                : null,
            DigestsMatchedUntil is { } matched ? $"digests matched until {Text(matched)}" : null,
            DelayMinutes > 0 ? Invariant($"stays {DelayMinutes} min behind") : null,
            LoadedBytes is { } bytes ? Invariant($"has read {bytes >> 20} MiB of a snapshot") : null,
        ];
        return Invariant($"Node {Node}: {string.Join(", ", facts.OfType<string>())}");

        static string Text(DateTimeOffset time) => Moment.Text(Moment.Of(time));

        static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>The primary's clock may be ahead by more than the node could measure so far.</summary>
    private static DateTimeOffset? TimeOf(ulong ms, StandbyStatus status) =>
        ms == 0 ? null : Moment.ToTime(Math.Min(status.ByBothClocks(ms), Moment.Of(TimeProvider.System.GetUtcNow())));

    private static string? DescribeRequest(StandbyStatus status) =>
        status switch
        {
            { Request: not null } => "A promotion is under way.",
            { Cut.Seal: PromotionOrder.NoSource } or { Accepted: not null } =>
                "A promotion without the source has fixed the state. Repeat 'lattice admin promote'. To follow a source again, stop the "
                    + "nodes, move their data directories aside, and start them.",
            { Phase: StandbyPhase.Ready, LacksSource: true } =>
                "A promotion was interrupted, and the source is lost or empty. If the primary runs, give it its archive back: it begins a "
                    + "new timeline within five minutes, and the standby goes on. Otherwise repeat 'lattice admin promote'.",
            { Phase: StandbyPhase.Ready } =>
                "A promotion was interrupted. Repeat 'lattice admin promote'. If the primary runs, it goes on by itself, and so does the "
                    + "standby.",
            _ => null,
        };
}

/// <summary>The nodes of a standby.</summary>
/// <param name="Cluster">Name of the cluster that it follows.</param>
/// <param name="Standby">The nodes.</param>
public sealed record StandbyReport(string Cluster, IReadOnlyList<StandbyNodeReport> Standby)
{
    /// <summary>It is healthy if a promotion would succeed now, and unavailable if no node could be promoted.</summary>
    [JsonConverter(typeof(JsonStringEnumConverter<ClusterHealth>))]
    public ClusterHealth Health =>
        Standby.All(node => node is { Promotable: true, Problems: [] }) ? ClusterHealth.Healthy
        : Standby.Any(node => node.Promotable) ? ClusterHealth.Degraded
        : ClusterHealth.Unavailable;

    public IEnumerable<string> Describe(DateTimeOffset now) =>
        [
            $"Cluster: {Cluster}",
            $"Standby of: {string.Join(", ", Standby.Select(node => node.Source).OfType<string>().Distinct())}",
            $"Standby Status: {Health}",
            .. Standby.Select(node => node.Describe(now)),
            .. Standby.SelectMany(node => node.Problems).Distinct(),
            .. Standby.SelectMany(node => node.SecurityWarnings).Distinct().Select(warning => $"Security: {warning}"),
        ];
}
