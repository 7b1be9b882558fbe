using System.Diagnostics;
using System.Text.Json;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Telemetry;

/// <summary>
/// A real Prometheus (Debian package) with the files of <c>deploy/prometheus</c>. Only the nodes' addresses and the scrape
/// interval differ.
/// </summary>
internal sealed class PrometheusServer : IDisposable
{
    private readonly HttpClient _http = new();
    private readonly TestFolder _folder = new();
    private readonly Process _process;
    private readonly string _address;

    public PrometheusServer(TestCluster cluster)
    {
        _address = $"127.0.0.1:{Ports.Free()}";
        string sources = Path.Combine(Repository.Root, "deploy/prometheus");
        string text = File.ReadAllText(Path.Combine(sources, "prometheus.yml"))
            .Replace("scrape_interval: 5s", "scrape_interval: 1s", StringComparison.Ordinal);
        foreach (int node in cluster.Nodes)
        {
            text = text.Replace($"127.0.0.1:900{node}", cluster.MetricsOf(node), StringComparison.Ordinal);
        }

        File.WriteAllText(Path.Combine(_folder.Path, "prometheus.yml"), text);
        File.Copy(Path.Combine(sources, "prometheus-alerts.yml"), Path.Combine(_folder.Path, "prometheus-alerts.yml"));
        var start = new ProcessStartInfo(
            "prometheus",
            [
                $"--config.file={_folder.Path}/prometheus.yml",
                $"--storage.tsdb.path={_folder.Path}/data",
                $"--web.listen-address={_address}",
                "--log.level=warn",
            ]
        )
        {
            RedirectStandardError = true,
        };
        _process = Process.Start(start)!;
        _process.BeginErrorReadLine();
        Eventually.Holds(IsReady, ready => ready, TimeSpan.FromSeconds(30));
    }

    /// <summary>The result of a query: the value of each series, by its label <c>instance</c>.</summary>
    public Dictionary<string, double> Query(string expression)
    {
        using JsonDocument answer = Get($"/api/v1/query?query={Uri.EscapeDataString(expression)}");
        return answer
            .RootElement.GetProperty("data")
            .GetProperty("result")
            .EnumerateArray()
            .ToDictionary(
                r => r.GetProperty("metric").TryGetProperty("instance", out JsonElement instance) ? instance.GetString()! : "",
                r => double.Parse(r.GetProperty("value")[1].GetString()!, System.Globalization.CultureInfo.InvariantCulture),
                StringComparer.Ordinal
            );
    }

    /// <summary>The names of all alerting rules.</summary>
    public List<string> Rules()
    {
        using JsonDocument answer = Get("/api/v1/rules?type=alert");
        return
        [
            .. answer
                .RootElement.GetProperty("data")
                .GetProperty("groups")
                .EnumerateArray()
                .SelectMany(g => g.GetProperty("rules").EnumerateArray())
                .Select(r => r.GetProperty("name").GetString()!),
        ];
    }

    /// <summary>The firing alerts as name and node.</summary>
    public List<string> Firing()
    {
        using JsonDocument answer = Get("/api/v1/alerts");
        return
        [
            .. answer
                .RootElement.GetProperty("data")
                .GetProperty("alerts")
                .EnumerateArray()
                .Where(a => a.GetProperty("state").GetString() == "firing")
                .Select(a => a.GetProperty("labels"))
                .Select(l =>
                    (
                        $"{l.GetProperty("alertname").GetString()} "
                        + $"{(l.TryGetProperty("instance", out JsonElement instance) ? instance.GetString() : "")}"
                    ).TrimEnd()
                ),
        ];
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _http.Dispose();
        _folder.Dispose();
    }

    private bool IsReady()
    {
        try
        {
            using HttpResponseMessage answer = _http.Send(new HttpRequestMessage(HttpMethod.Get, $"http://{_address}/-/ready"));
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException e) when (_process.HasExited)
        {
            throw new InvalidOperationException($"prometheus ended with {_process.ExitCode}.", e);
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private JsonDocument Get(string path)
    {
        using HttpResponseMessage answer = _http.Send(new HttpRequestMessage(HttpMethod.Get, $"http://{_address}{path}"));
        answer.EnsureSuccessStatusCode();
        return JsonDocument.Parse(answer.Content.ReadAsStream());
    }
}
