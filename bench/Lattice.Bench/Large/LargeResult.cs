using Lattice.Bench.Load;
using Lattice.Bench.Report;

namespace Lattice.Bench.Large;

/// <summary>The rates of 64 clients on a number of records.</summary>
internal sealed record Rates(RoundResult Writes, RoundResult Reads)
{
    public Rates FasterOf(Rates other) => new(Faster(Writes, other.Writes), Faster(Reads, other.Reads));

    private static RoundResult Faster(RoundResult one, RoundResult other) =>
        one.OperationsPerSecond > other.OperationsPerSecond ? one : other;
}

/// <param name="Store">Name of the peer.</param>
/// <param name="Few">The rates on 10,000 records: the higher ones of those before and after the fill.</param>
/// <param name="Many">The rates on all records.</param>
/// <param name="WrittenPerValue">Bytes that the fill wrote to a node's disk, as a multiple of its values.</param>
/// <param name="MemoryBytes">Peak of the anonymous memory of the largest node.</param>
/// <param name="Snapshot">Duration of a snapshot file; null: not measured.</param>
/// <param name="Split">Duration of a split; null: not measured.</param>
internal sealed record LargeResult(
    string Store,
    Rates Few,
    Rates Many,
    double WrittenPerValue,
    long MemoryBytes,
    TimeSpan? Snapshot,
    TimeSpan? Split
)
{
    public static Table NewTable() =>
        new(1, "store", "writes/s", "share", "p50 / p99 ms", "reads/s", "share", "p50 / p99 ms", "written", "MiB", "snapshot s", "split s");

    public string[] ToRow() =>
        [
            Store,
            .. CellsOf(Many.Writes, Few.Writes),
            .. CellsOf(Many.Reads, Few.Reads),
            $"{WrittenPerValue:0.0} ×",
            $"{MemoryBytes >> 20:N0}",
            $"{Snapshot?.TotalSeconds:0.0}",
            $"{Split?.TotalSeconds:0.0}",
        ];

    private static string[] CellsOf(RoundResult many, RoundResult few) =>
        [
            Table.Rate(many.OperationsPerSecond, many.Errors),
            Table.Percent(many.OperationsPerSecond / few.OperationsPerSecond),
            Table.Milliseconds(many.P50, many.P99),
        ];
}
