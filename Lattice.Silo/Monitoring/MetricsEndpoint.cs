using System.IO.Compression;
using System.Text;
using Lattice.Silo.Connections;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Lattice.Silo.Monitoring;

/// <summary>
/// Serves the metrics for Prometheus: <c>/metrics</c> at <c>[metrics] address</c>. The format is always the text format: OpenMetrics
/// appends <c>_total</c> to every counter, but existing alert rules use <c>lattice_errors_divergences</c>.
/// </summary>
internal sealed class MetricsEndpoint : IDisposable
{
    private const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    // One collection at a time: its result is in the exporter.
    private readonly SemaphoreSlim _collecting = new(1);
    private readonly TextExporter _exporter = new();
    private readonly BaseExportingMetricReader _reader;

    private MetricsEndpoint() => _reader = new BaseExportingMetricReader(_exporter);

    public static void AddTo(IServiceCollection services, MeterProviderBuilder metrics)
    {
        services.AddSingleton(_ => new MetricsEndpoint());
        metrics.AddReader(provided => provided.GetRequiredService<MetricsEndpoint>()._reader);
    }

    public static void Map(WebApplication app)
    {
        // Creates the provider, which connects the reader with the instruments.
        _ = app.Services.GetRequiredService<MeterProvider>();
        app.Map("/metrics", app.Services.GetRequiredService<MetricsEndpoint>().SendAsync);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _reader.Dispose();
        _collecting.Dispose();
    }

    private async Task SendAsync(HttpContext context)
    {
        byte[] page = Encoding.UTF8.GetBytes(await CollectAsync(context.RequestAborted).ConfigureAwait(false));
        context.Response.ContentType = ContentType;
        context.Response.Headers.Vary = HeaderNames.AcceptEncoding;
        if (!AcceptsGzip(context.Request))
        {
            context.Response.ContentLength = page.Length;
            await context.Response.Body.WriteAsync(page, context.RequestAborted).ConfigureAwait(false);
            return;
        }

        context.Response.Headers.ContentEncoding = "gzip";
        var compressed = new GZipStream(context.Response.Body, CompressionLevel.Fastest);
        await using (compressed.ConfigureAwait(false))
        {
            await compressed.WriteAsync(page, context.RequestAborted).ConfigureAwait(false);
        }
    }

    private static bool AcceptsGzip(HttpRequest request) =>
        request.GetTypedHeaders().AcceptEncoding.Any(encoding => encoding.Value == "gzip" && encoding.Quality is not 0);

    private async Task<string> CollectAsync(CancellationToken cancellation)
    {
        await _collecting.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            // Without a provider, OpenTelemetry is disabled (OTEL_SDK_DISABLED), and there are no metrics.
            return _reader.Collect() || _exporter.ParentProvider is null
                ? _exporter.Text
                : throw new InvalidOperationException("The metrics could not be collected.");
        }
        finally
        {
            _collecting.Release();
        }
    }

    private sealed class TextExporter : BaseExporter<Metric>
    {
        public string Text { get; private set; } = "";

        public override ExportResult Export(in Batch<Metric> batch)
        {
            var text = new PrometheusText();
            text.WriteTarget(ParentProvider.GetResource().Attributes);
            foreach (Metric metric in Sorted(batch))
            {
                text.Write(metric);
            }

            text.WriteProcess(OpenFileLimit.Value);
            Text = text.ToString();
            return ExportResult.Success;
        }

        private static List<Metric> Sorted(in Batch<Metric> batch)
        {
            var metrics = new List<Metric>((int)batch.Count);
            foreach (Metric metric in batch)
            {
                metrics.Add(metric);
            }

            metrics.Sort((a, b) => string.CompareOrdinal(a.Name, b.Name));
            return metrics;
        }
    }
}
