using Lattice.Core.Telemetry;
using Lattice.Silo.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;

namespace Lattice.Silo.Monitoring;

/// <summary>Serves <c>/metrics</c> with OpenTelemetry's exporter for Prometheus.</summary>
/// <param name="attributes">Attributes of the process, which become the labels of <c>target_info</c>.</param>
internal sealed class MetricsEndpoint(IEnumerable<KeyValuePair<string, object>> attributes) : IDisposable
{
    private const string TextFormat = "text/plain;version=0.0.4";

    private readonly ProcessMeter _process = new();
    private MeterProvider? _provider;

    public static MetricsEndpoint Of(NodeSettings settings) =>
        new(NodeTelemetry.Describe(ResourceBuilder.CreateDefault(), settings).Build().Attributes);

    /// <summary>Begins to collect. A node that restarts within its process calls this again, and counts from zero.</summary>
    public void Map(IEndpointRouteBuilder endpoints)
    {
        _provider?.Dispose();
        _provider = Sdk.CreateMeterProviderBuilder()
            .ConfigureServices(IgnoreEnvironment)
            .SetResourceBuilder(ResourceBuilder.CreateEmpty().AddAttributes(TargetLabels()))
            .AddMeter(LatticeMeter.Name, ProcessMeter.Name)
            .AddPrometheusExporter(Configure)
            .Build();
        endpoints.MapPrometheusScrapingEndpoint("/metrics", _provider, UseTextFormat, optionsName: null);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _provider?.Dispose();
        _process.Dispose();
    }

    // OTEL_SDK_DISABLED is meant for OTLP. An empty page would silence all alerts, while Prometheus sees the node as up.
    private static void IgnoreEnvironment(IServiceCollection services) =>
        services.AddSingleton<IConfiguration>(new ConfigurationBuilder().Build());

    private static void Configure(PrometheusAspNetCoreOptions options)
    {
        // Operators' alerts depend on the names and labels of the instruments, so the exporter must add nothing to them.
        options.TranslationStrategy = PrometheusAspNetCoreTranslationStrategy.UnderscoreEscapingWithoutSuffixes;
        options.DisableTotalNameSuffixForCounters = true;
        options.ScopeInfoEnabled = false;

        // A script that acts and then reads the metrics has to see the effect.
        options.ScrapeResponseCacheDurationMilliseconds = 0;
    }

    // OpenMetrics, which Prometheus prefers, would append _total to lattice_errors_divergences, and write le="1" as le="1.0".
    private static void UseTextFormat(IApplicationBuilder pipeline) =>
        pipeline.Use(
            (context, next) =>
            {
                context.Request.Headers.Accept = TextFormat;
                return next(context);
            }
        );

    // Attributes come from the environment. One reserved name, such as __name__, makes Prometheus drop the whole page.
    private static string LabelName(string key)
    {
        string name = string.Concat(key.Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_'));
        return name.Length > 0 && char.IsAsciiLetter(name[0]) ? name : $"key_{name}";
    }

    private IEnumerable<KeyValuePair<string, object>> TargetLabels() =>
        attributes.Select(attribute => KeyValuePair.Create(LabelName(attribute.Key), attribute.Value)).DistinctBy(label => label.Key);
}
