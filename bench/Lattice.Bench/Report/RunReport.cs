using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Etcd;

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
    /// <summary>The peer to which the others are compared.</summary>
    public const string Baseline = EtcdPeer.PeerName;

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

    public string Markdown()
    {
        var text = new StringBuilder();
        foreach (IPeer peer in Peers)
        {
            text.Append("- ").Append(peer.Name).Append(": ").Append(peer.Description).Append('\n');
        }

        text.Append(
                "\n| work | peer | operations/s | p50 us | p99 us | p99.9 us | servers' processor us | server's MiB | errors | "
                    + "throughput, p50, p99 against "
            )
            .Append(Baseline)
            .Append(" |\n| --- | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | --- |\n");
        foreach (Median m in Medians)
        {
            Median? other = m.Peer == Baseline ? null : Medians.FirstOrDefault(o => o.Work == m.Work && o.Peer == Baseline);
            string ratio = other is null
                ? ""
                : string.Create(
                    CultureInfo.InvariantCulture,
                    $"{m.OperationsPerSecond / other.OperationsPerSecond:0.00}, {m.P50 / other.P50:0.00}, {m.P99 / other.P99:0.00}"
                );
            text.Append(
                CultureInfo.InvariantCulture,
                $"| {Work.All.First(w => w.Name == m.Work).Description} | {m.Peer} | "
                    + $"{m.OperationsPerSecond:0} | {m.P50:0} | {m.P99:0} | {m.P999:0} | {m.ServerTime:0.0} | {m.ServerMemory:0} | "
                    + $"{m.Errors} | {ratio} |\n"
            );
        }

        if (Losses.Count > 0)
        {
            text.Append("\n| peer | leader | rounds | time without writes, median ms | longest ms |\n| --- | --- | ---: | ---: | ---: |\n");
            foreach (IGrouping<(string Peer, LeaderFault Fault), LeaderLossResult> peer in Losses.GroupBy(l => (l.Peer, l.Fault)))
            {
                text.Append(
                    CultureInfo.InvariantCulture,
                    $"| {peer.Key.Peer} | {peer.Key.Fault} | {peer.Count()} | {Median.Middle(peer.Select(l => l.WithoutWritesMs)):0} | "
                        + $"{peer.Max(l => l.WithoutWritesMs):0} |\n"
                );
            }
        }

        return text.ToString();
    }
}
