using System.Runtime.InteropServices;
using System.Text.Json;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;

namespace Lattice.Bench.Report;

/// <summary>The results of a run as tables and JSON.</summary>
/// <param name="Peers">The measured peers.</param>
/// <param name="Time">Duration of a round.</param>
/// <param name="Rounds">The results of all rounds.</param>
/// <param name="Losses">The effects of all lost leaders.</param>
internal sealed record RunReport(
    IReadOnlyList<IPeer> Peers,
    RoundTime Time,
    IReadOnlyList<RoundResult> Rounds,
    IReadOnlyList<LeaderLossResult> Losses
)
{
    private static readonly JsonSerializerOptions JsonOptions = new()
    {
        WriteIndented = true,
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
    };

    public IReadOnlyList<Median> Medians { get; } = Median.Of(Rounds);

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
                Peers = Peers.Select(p => new { p.Name, p.Description }),
                Time = new { MeasuredSeconds = Time.Measured.TotalSeconds, WarmUpSeconds = Time.WarmUp.TotalSeconds },
                Medians,
                Rounds,
                LeaderLosses = Losses,
            },
            JsonOptions
        );

    public Table ToTable() => Losses.Count > 0 ? LossTable() : LoadTable(Medians, name => Work.All.First(w => w.Name == name).Description);

    /// <summary>Compares the other peers with the first. With one peer, it compares the other loads with the first.</summary>
    public static Table LoadTable(IReadOnlyList<Median> medians, Func<string, string> describe)
    {
        Median first = medians[0];
        bool isAlone = medians.All(m => m.Peer == first.Peer);
        string relation = isAlone ? "share" : $"{first.Peer} does";
        var table = new Table(2, "load", "store", "ops/s", relation, "spread", "p50 / p99 ms", "CPU µs", "MiB");
        foreach (IGrouping<string, Median> work in medians.GroupBy(m => m.Work))
        {
            Median own = work.First();
            foreach (Median m in work)
            {
                table.Add(
                    m == own ? describe(m.Work) : "",
                    isAlone ? "" : m.Peer,
                    Table.Rate(m.OperationsPerSecond, m.Errors),
                    isAlone ? Table.Percent(m.OperationsPerSecond / first.OperationsPerSecond)
                        : m == own ? ""
                        : $"{own.OperationsPerSecond / m.OperationsPerSecond:0.00} ×",
                    Table.Percent(m.Spread),
                    Table.Milliseconds(m.P50, m.P99),
                    $"{m.ServerTime:N0}",
                    $"{m.ServerMemory:N0}"
                );
            }
        }

        return table;
    }

    private Table LossTable()
    {
        var table = new Table(2, "the leader is", "store", "median ms", "longest ms");
        foreach (var rounds in Losses.GroupBy(l => (l.Fault, l.Peer), l => l.WithoutWritesMs))
        {
            string fault = rounds.Key.Fault == LeaderFault.Killed ? "killed" : "paused";
            table.Add(fault, rounds.Key.Peer, $"{Median.Middle(rounds):N0}", $"{rounds.Max():N0}");
        }

        return table;
    }
}
