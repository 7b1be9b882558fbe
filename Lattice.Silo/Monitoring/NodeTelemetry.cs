using System.Globalization;
using System.Reflection;
using Lattice.Core.Telemetry;
using Lattice.Node.Hosting;
using Lattice.Silo.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Lattice.Silo.Monitoring;

/// <summary>
/// Exports metrics, traces and logs through OTLP if <c>[telemetry]</c> or the variables of OpenTelemetry contain an endpoint.
/// Without an endpoint, requests have no tracing overhead.
/// </summary>
internal static class NodeTelemetry
{
    // Source of grain calls by applications. Orleans' system grains have a separate source.
    private const string GrainCalls = "Microsoft.Orleans.Application";

    private const string Endpoint = "OTEL_EXPORTER_OTLP_ENDPOINT";
    private const string Protocol = "OTEL_EXPORTER_OTLP_PROTOCOL";
    private const string Timeout = "OTEL_EXPORTER_OTLP_TIMEOUT";

    // A stopping node flushes its telemetry, and must exit within five seconds even if the collector does not answer.
    private const int ExportTimeoutMs = 1500;

    /// <summary>Whether an OTLP endpoint is configured.</summary>
    public static bool IsOn(WebApplicationBuilder builder, NodeSettings settings) =>
        settings.Telemetry.Endpoint is not null || !string.IsNullOrEmpty(builder.Configuration[Endpoint]);

    /// <summary>Adds the attributes that identify the node.</summary>
    public static ResourceBuilder Describe(ResourceBuilder resource, NodeSettings settings) =>
        resource
            .AddService(
                "lattice",
                settings.Cluster.Name,
                typeof(NodeTelemetry).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion,
                autoGenerateServiceInstanceId: false,
                serviceInstanceId: NodeInfo.SiloName(settings.Node)
            )
            // OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES take precedence. Aspire assigns telemetry to resources with them.
            .AddEnvironmentVariableDetector();

    public static void AddTo(WebApplicationBuilder builder, NodeSettings settings)
    {
        if (!IsOn(builder, settings))
        {
            return;
        }

        if (settings.Telemetry.Endpoint is { } endpoint)
        {
            builder.Configuration[Endpoint] = endpoint.OriginalString;
            builder.Configuration[Protocol] = settings.Telemetry.Protocol;
        }

        builder.Configuration[Timeout] ??= ExportTimeoutMs.ToString(CultureInfo.InvariantCulture);
        builder
            .Services.AddOpenTelemetry()
            .ConfigureResource(resource => Describe(resource, settings))
            .WithMetrics(metrics => metrics.AddMeter(LatticeMeter.Name))
            .WithTracing(tracing =>
                tracing
                    .AddSource(LatticeActivity.Name, GrainCalls)
                    .SetSampler(new ParentBasedSampler(new RequestSampler(settings.Telemetry.TraceOneIn)))
            )
            .WithLogging(configureBuilder: null, logs => logs.IncludeFormattedMessage = true)
            .UseOtlpExporter();
    }
}
