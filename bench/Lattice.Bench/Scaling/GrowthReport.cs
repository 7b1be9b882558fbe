using System.Runtime.InteropServices;
using System.Text.Json;
using Lattice.Bench.Load;
using Lattice.Bench.Report;

namespace Lattice.Bench.Scaling;

/// <summary>The cost of a growing parameter as a table and as JSON.</summary>
/// <param name="Growth">The parameter.</param>
/// <param name="Time">Duration of a round.</param>
/// <param name="Points">The results.</param>
internal sealed record GrowthReport(Growth Growth, RoundTime Time, IReadOnlyList<GrowthPoint> Points)
{
    private static readonly JsonSerializerOptions JsonOptions = new()
    {
        WriteIndented = true,
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
    };

    public string Json() =>
        JsonSerializer.Serialize(
            new
            {
                Machine = new
                {
                    Environment.ProcessorCount,
                    Os = RuntimeInformation.OSDescription,
                    Runtime = RuntimeInformation.FrameworkDescription,
                },
                Growth = Growth.Name,
                Time = new { MeasuredSeconds = Time.Measured.TotalSeconds, WarmUpSeconds = Time.WarmUp.TotalSeconds },
                Points,
            },
            JsonOptions
        );

    /// <summary>The shares are those of the first row.</summary>
    public Table ToTable()
    {
        var table = new Table(
            0,
            Growth.Unit,
            "writes/s",
            "share",
            "p50 / p99 ms",
            "reads/s",
            "share",
            "p50 / p99 ms",
            "RocksDB alone, reads/s",
            "MiB",
            "idle, % of a core",
            "snapshot s",
            "restart s"
        );
        foreach (GrowthPoint p in Points)
        {
            table.Add(
                $"{p.Value:N0}",
                Table.Rate(p.WritesPerSecond, p.Errors),
                Table.Percent(p.WritesPerSecond / Points[0].WritesPerSecond),
                Table.Milliseconds(p.WriteP50, p.WriteP99),
                $"{p.ReadsPerSecond:N0}",
                Table.Percent(p.ReadsPerSecond / Points[0].ReadsPerSecond),
                Table.Milliseconds(p.ReadP50, p.ReadP99),
                $"{p.EngineReadsPerSecond:N0}",
                $"{p.NodeMiB:N0}",
                $"{p.IdleMs / 10:0}",
                $"{p.SnapshotSeconds:0.0}",
                $"{p.RestartSeconds:0.0}"
            );
        }

        return table;
    }
}
