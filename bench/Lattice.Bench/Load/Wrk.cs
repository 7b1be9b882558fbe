using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace Lattice.Bench.Load;

/// <summary>Loads an HTTP server with <c>wrk</c> (Debian package <c>wrk</c>) over 64 connections.</summary>
/// <param name="Name">Name of the server in the tables.</param>
/// <param name="Url">Address of the server.</param>
/// <param name="Request">Returns the Lua expression of a request, for a key and for a value unless it is a read.</param>
internal sealed record Wrk(string Name, string Url, Func<byte[], byte[]?, string> Request)
{
    private const int Connections = 64;

    // Errors are lost connections, timeouts and error statuses.
    private const string Report = """
        local next = 0
        function request() next = next % #requests + 1; return requests[next] end
        function done(summary, latency)
          local e = summary.errors
          print(string.format("%f %d %d %d %d", 1e6 * summary.requests / summary.duration,
            latency:percentile(50), latency:percentile(99), latency:percentile(99.9), e.connect + e.read + e.write + e.timeout + e.status))
        end
        """;

    /// <summary>Requests all keys of the workload in turn.</summary>
    public async Task<RoundResult> RunAsync(Work work, TimeSpan time, string folder, CancellationToken cancellation)
    {
        string script = Path.Combine(folder, "requests.lua");
        IEnumerable<string> requests = Enumerable.Range(0, work.Keys).Select(key => $"add({Request(Work.KeyOf(key), ValueOf(work))})");
        await File.WriteAllLinesAsync(
            script,
            [
                "local requests = {}",
                "local function add(text) requests[#requests + 1] = text end",
                "function init()",
                .. requests,
                "end",
                Report,
            ],
            cancellation
        );
        using Process wrk = Start($"-t1 -c{Connections} -d{time.TotalSeconds:0}s --timeout 10s -s \"{script}\" {Url}");
        string output = await wrk.StandardOutput.ReadToEndAsync(cancellation);
        await wrk.WaitForExitAsync(cancellation);
        double[] figures =
        [
            .. output.TrimEnd().Split('\n')[^1].Split(' ').Select(word => double.Parse(word, CultureInfo.InvariantCulture)),
        ];
        return new RoundResult(work.Name, Name, figures[0], figures[1], figures[2], figures[3], (long)figures[4]);
    }

    // Text, so that it fits into a script.
    private static byte[]? ValueOf(Work work) =>
        work.ReadRatio > 0
            ? null
            : Random.Shared.GetItems("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"u8, work.ValueSize);

    private static Process Start(string arguments)
    {
        try
        {
            return Process.Start(new ProcessStartInfo("wrk", arguments) { RedirectStandardOutput = true })!;
        }
        catch (Win32Exception e)
        {
            throw new InvalidOperationException("'wrk' could not be started. Install the Debian package wrk.", e);
        }
    }
}
