using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.GrainData;
using Lattice.Grains.Requests;

namespace Lattice.Cli.Applications;

/// <summary>Finds the largest states of an application. The cluster knows no sizes, so this reads the states.</summary>
internal static class LargestStates
{
    /// <summary>By default the search takes a few seconds at most.</summary>
    public const long UsualBytes = 128 << 20;

    private const int Shown = 5;

    public static async Task<ApplicationReport> AddToAsync(
        ApplicationReport report,
        ILatticeClient client,
        long maxBytes,
        CancellationToken cancellation
    )
    {
        var parts = new StateParts(RecordKey.Prefix(report.Service, Folders.StateParts));
        var largest = new PriorityQueue<LargeStateReport, long>();
        (ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) = KeyRange.Prefix(RecordKey.Prefix(report.Service, Folders.States));
        long read = 0;
        await foreach (ScannedRecord found in client.ScanAsync(from, to, cancellation: cancellation).TakeWhile(_ => read <= maxBytes))
        {
            read += found.Key.Length + found.Record.Value.Length;
            if (GrainRecord.Of(found.Key.Span) is not { Name: not Folders.Subscriptions } state || StateValue.IsCleared(found.Record.Value))
            {
                continue;
            }

            long bytes = await MeasureAsync(found);
            largest.Enqueue(new LargeStateReport($"{state.Type}/{state.Key}", state.Name ?? "", bytes), bytes);
            if (largest.Count > Shown)
            {
                largest.Dequeue();
            }
        }

        return report with
        {
            LargestStates = [.. largest.UnorderedItems.Select(item => item.Element).OrderByDescending(state => state.Bytes)],
            IsSearchPartial = read > maxBytes,
        };

        // All records of a state but the last one are full.
        async ValueTask<long> MeasureAsync(ScannedRecord first)
        {
            int further = StateValue.PartsOf(first.Record.Value);
            LatticeRecord? last =
                further == 0 ? first.Record : await client.GetAsync(parts.KeyOf(first.Key.ToArray(), further), cancellation: cancellation);
            return ((long)further * StateParts.MaxBytes) + (last?.Value.Length ?? 0);
        }
    }
}
