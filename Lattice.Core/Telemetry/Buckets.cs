using System.Diagnostics.Metrics;

namespace Lattice.Core.Telemetry;

/// <summary>
/// Bucket boundaries of histograms. Each is twice the previous one, so a quantile computed from them is off by a factor of two at
/// most.
/// </summary>
public static class Buckets
{
    /// <summary>For internal steps of a node: 8 us to 262 ms, in seconds.</summary>
    internal static InstrumentAdvice<double> Steps { get; } = Doubling(8e-6, 16);

    /// <summary>
    /// For short steps in microseconds, a unit that the operations manual prescribes: 8 us to 131 ms. Each boundary is four times
    /// the previous one, because operators view all buckets on one screen.
    /// </summary>
    internal static InstrumentAdvice<double> Microseconds { get; } =
        new() { HistogramBucketBoundaries = [8, 32, 128, 512, 2048, 8192, 32_768, 131_072] };

    /// <summary>For durations that a client waits for: 128 us to 16.8 s, in seconds.</summary>
    public static InstrumentAdvice<double> Waits { get; } = Doubling(128e-6, 18);

    /// <summary>For counts: 1 to 8192.</summary>
    internal static InstrumentAdvice<double> Counts { get; } = Doubling(1, 14);

    /// <summary>For sizes: 256 bytes to 8 MiB.</summary>
    internal static InstrumentAdvice<double> Bytes { get; } = Doubling(256, 16);

    private static InstrumentAdvice<double> Doubling(double first, int count) =>
        new() { HistogramBucketBoundaries = [.. Enumerable.Range(0, count).Select(i => Math.Round(first * Math.Pow(2, i), 6))] };
}
