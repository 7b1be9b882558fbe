using System.Diagnostics;
using Lattice.Bench.Report;

namespace Lattice.Bench.Grains;

/// <summary>Compares calls in short alternating rounds, so that the machine's noise affects all alike.</summary>
internal sealed class Alternation(int rounds, CancellationToken cancellation)
{
    /// <summary>Calls that leave work to the background need longer rounds, or the next call would pay for that.</summary>
    public TimeSpan Round { get; set; } = TimeSpan.FromMilliseconds(400);

    public Table Table { get; } = new(2, "call", "clients", "calls/s", "cost, times the first");

    /// <summary>Runs calls for 30 s, so that the processes compile their code before the measurements.</summary>
    public async Task WarmUpAsync(params Func<int, Task>[] calls)
    {
        for (int round = 0; round * Round < TimeSpan.FromSeconds(30); round++)
        {
            await Task.WhenAll(
                Enumerable.Range(0, 64).Select(client => RepeatAsync(calls[round % calls.Length], client, Stopwatch.GetTimestamp()))
            );
        }
    }

    /// <param name="clients">Number of clients, each with one pending call.</param>
    /// <param name="calls">Each gets the number of its client.</param>
    public async Task MeasureAsync(int clients, params (string Name, Func<int, Task> Call)[] calls)
    {
        double[] rates = new double[calls.Length];
        for (int round = -rounds / 2; round < rounds; round++)
        {
            foreach (int i in Enumerable.Range(0, calls.Length).Shuffle())
            {
                long began = Stopwatch.GetTimestamp();
                long[] counts = await Task.WhenAll(
                    Enumerable.Range(0, clients).Select(client => RepeatAsync(calls[i].Call, client, began))
                );
                rates[i] += round < 0 ? 0 : counts.Sum() / Stopwatch.GetElapsedTime(began).TotalSeconds / rounds;
            }
        }

        for (int i = 0; i < calls.Length; i++)
        {
            Table.Add(calls[i].Name, $"{clients}", $"{rates[i]:N0}", $"{rates[0] / rates[i]:0.00}");
        }
    }

    private async Task<long> RepeatAsync(Func<int, Task> call, int client, long began)
    {
        long count = 0;
        for (; Stopwatch.GetElapsedTime(began) < Round; count++)
        {
            await call(client).WaitAsync(cancellation);
        }

        return count;
    }
}
