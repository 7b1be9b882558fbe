using Lattice.Bench.Load;

namespace Lattice.Bench.Report;

/// <summary>The median of each figure over all rounds of one peer and workload. Latencies in microseconds.</summary>
internal sealed record Median(string Work, string Peer, double OperationsPerSecond, double P50, double P99, double P999, long Errors)
{
    /// <inheritdoc cref="RoundResult.ServerTime"/>
    public double? ServerTime { get; init; }

    /// <summary>The largest <see cref="RoundResult.ServerMemory"/> of all rounds.</summary>
    public double? ServerMemory { get; init; }

    /// <summary>The difference between the fastest and the slowest round, as a share of the median.</summary>
    public double Spread { get; init; }

    /// <summary>The medians of all workloads and peers, in the order of their first rounds.</summary>
    public static List<Median> Of(IEnumerable<RoundResult> results) => [.. results.GroupBy(r => (r.Work, r.Peer)).Select(g => Of([.. g]))];

    /// <summary>The median; for an even number of values, the mean of the middle two.</summary>
    public static double Middle(IEnumerable<double> figures)
    {
        double[] sorted = [.. figures.Order()];
        int middle = sorted.Length / 2;
        return sorted.Length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
    }

    private static Median Of(IReadOnlyList<RoundResult> rounds) =>
        new(
            rounds[0].Work,
            rounds[0].Peer,
            Middle(rounds.Select(r => r.OperationsPerSecond)),
            Middle(rounds.Select(r => r.P50)),
            Middle(rounds.Select(r => r.P99)),
            Middle(rounds.Select(r => r.P999)),
            rounds.Sum(r => r.Errors)
        )
        {
            ServerTime = rounds[0].ServerTime is null ? null : Middle(rounds.Select(r => r.ServerTime ?? 0)),
            Spread =
                (rounds.Max(r => r.OperationsPerSecond) - rounds.Min(r => r.OperationsPerSecond))
                / Middle(rounds.Select(r => r.OperationsPerSecond)),
            ServerMemory = rounds.Max(r => r.ServerMemory),
        };
}
