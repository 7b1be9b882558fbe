using Lattice.Silo.Configuration;
using Lattice.Silo.Connections;
using Lattice.Silo.Logging;
using Lattice.Silo.Monitoring;
using Microsoft.AspNetCore.Builder;

namespace Lattice.Silo.Hosting;

/// <summary>Builds the host of a node, with its log, its telemetry and the endpoint for page and metrics.</summary>
internal static class NodeBuilder
{
    public static WebApplicationBuilder Create(NodeSettings settings)
    {
        // The node's file is the only configuration. The host must not read or watch files in the working directory.
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(
            new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory, Args = ["--hostBuilder:reloadConfigOnChange=false"] }
        );
        NodeLogging.Configure(builder.Logging, settings);
        NodeTelemetry.AddTo(builder, settings);
        HttpEndpoint.Configure(builder, settings);
        return builder;
    }

    /// <summary>Completes the host, after all other services are added.</summary>
    public static WebApplication Build(WebApplicationBuilder builder)
    {
        OptionalListener.AddTo(builder.Services);
        return builder.Build();
    }
}
