using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Lattice.Bench.Peers;

namespace Lattice.Bench.Load;

/// <summary>
/// Runs a round whose clients are in several processes of this program. They connect, report that they are ready, and start
/// simultaneously on a signal.
/// </summary>
internal static class ClientProcesses
{
    private const string Ready = "ready";

    /// <summary>Runs a round with <see cref="Work.Processes"/> processes.</summary>
    public static async Task<RoundResult> RunAsync(IPeer peer, Work work, RoundTime time, Action started, CancellationToken cancellation) =>
        Latencies.Join(work.Name, peer.Name, await MeasureAsync(peer, work, time, started, cancellation), time.Measured);

    /// <summary>Like <see cref="RunAsync"/>, with the result of each process.</summary>
    public static async Task<List<Latencies>> MeasureAsync(
        IPeer peer,
        Work work,
        RoundTime time,
        Action started,
        CancellationToken cancellation
    )
    {
        var processes = new List<Process>();
        try
        {
            for (int i = 0; i < work.Processes; i++)
            {
                ProcessStartInfo start = OwnProcess.Start(
                    "load",
                    peer.Name,
                    peer.Address,
                    work.Name,
                    Milliseconds(time.Measured),
                    Milliseconds(time.WarmUp)
                );
                (start.RedirectStandardInput, start.RedirectStandardOutput) = (true, true);
                processes.Add(Process.Start(start)!);
            }

            foreach (Process process in processes)
            {
                await ExpectAsync(process, cancellation).ConfigureAwait(false);
            }

            processes.ForEach(process => process.StandardInput.WriteLine("go"));
            started();
            var parts = new List<Latencies>();
            foreach (Process process in processes)
            {
                string line = await process.StandardOutput.ReadLineAsync(cancellation).ConfigureAwait(false) ?? throw Ended(process);
                parts.Add(JsonSerializer.Deserialize<Latencies>(line)!);
            }

            return parts;
        }
        finally
        {
            foreach (Process process in processes)
            {
                process.Kill();
                process.Dispose();
            }
        }
    }

    /// <summary>Runs in one of these processes.</summary>
    public static async Task WorkAsync(string peer, string address, Work work, RoundTime time, CancellationToken cancellation)
    {
        IStoreClient store = await StoreClients.ConnectAsync(peer, address, cancellation).ConfigureAwait(false);
        await using (store.ConfigureAwait(false))
        {
            Console.Out.WriteLine(Ready);
            await Console.In.ReadLineAsync(cancellation).ConfigureAwait(false);
            Latencies measured = await LoadRound.RunAsync(store, work, time, cancellation).ConfigureAwait(false);
            Console.Out.WriteLine(JsonSerializer.Serialize(measured));
        }
    }

    private static async Task ExpectAsync(Process process, CancellationToken cancellation)
    {
        string? line = await process.StandardOutput.ReadLineAsync(cancellation).ConfigureAwait(false);
        if (line != Ready)
        {
            throw Ended(process);
        }
    }

    private static InvalidOperationException Ended(Process process) =>
        new($"A client process ended early{(process.HasExited ? $", with {process.ExitCode}" : "")}; its output is above.");

    private static string Milliseconds(TimeSpan time) => ((long)time.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);
}
