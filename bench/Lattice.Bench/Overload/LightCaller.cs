using System.Diagnostics;
using System.Globalization;

namespace Lattice.Bench.Overload;

/// <summary>A process that reads one small record over HTTP twenty times a second. The flood's process cannot delay it.</summary>
internal sealed class LightCaller : IDisposable
{
    public const string Key = "light";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly Process _process;

    public LightCaller(string address)
    {
        ProcessStartInfo start = OwnProcess.Start("light", address);
        (start.RedirectStandardInput, start.RedirectStandardOutput) = (true, true);
        _process = Process.Start(start)!;
    }

    /// <summary>The work of that process. It answers each line of its input with the figures since the one before.</summary>
    public static async Task RunAsync(string address)
    {
        using var http = new HttpClient();
        Task<string?> line;
        do
        {
            line = Task.Run(Console.ReadLine);
            List<double> latencies = [];
            int failed = 0;
            do
            {
                long began = Stopwatch.GetTimestamp();
                using HttpResponseMessage response = await http.GetAsync(new Uri($"http://{address}/v1/records/{Key}"));
                latencies.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
                failed += response.IsSuccessStatusCode ? 0 : 1;
                await Task.Delay(Pause);
            } while (!line.IsCompleted);

            latencies.Sort();
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{latencies[(int)(0.99 * latencies.Count)]:0} {failed}"));
        } while (await line is not null);
    }

    /// <summary>Returns the 99th percentile of the latencies and the number of failed reads, since the last call.</summary>
    public async Task<(int P99Ms, int Failed)> TakeAsync()
    {
        await _process.StandardInput.WriteLineAsync();
        string line = await _process.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException("The light caller has ended.");
        int[] figures = [.. line.Split(' ').Select(word => int.Parse(word, CultureInfo.InvariantCulture))];
        return (figures[0], figures[1]);
    }

    public void Dispose()
    {
        _process.Kill();
        _process.Dispose();
    }
}
