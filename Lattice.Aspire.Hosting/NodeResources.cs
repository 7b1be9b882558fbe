using System.Globalization;
using System.Net.Sockets;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Lattice.Aspire.Hosting;

/// <summary>Adds the nodes of a cluster to the AppHost's model.</summary>
internal static class NodeResources
{
    private const string Loopback = "127.0.0.1";

    /// <summary>Adds a node.</summary>
    public static void Add(IDistributedApplicationBuilder builder, LatticeResource cluster, int id)
    {
        var node = new LatticeNodeResource(cluster, id, builder.AppHostDirectory);
        cluster.Add(node);
        var ports = NodePorts.Choose(builder, id);
        string number = id.ToString(CultureInfo.InvariantCulture);
        builder
            .AddResource(node)
            .ExcludeFromManifest()
            .WithParentRelationship(cluster)
            .WithAnnotation(Listener(LatticeNodeResource.SiloEndpoint, "tcp", ports.Silo))
            .WithAnnotation(Listener(LatticeNodeResource.GatewayEndpoint, "tcp", ports.Gateway))
            .WithAnnotation(Listener(LatticeNodeResource.MetricsEndpoint, "http", ports.Metrics))
            .WithAnnotation(Listener(LatticeNodeResource.HttpEndpoint, "http", ports.Http))
            .WithUrlForEndpoint(LatticeNodeResource.SiloEndpoint, url => url.DisplayLocation = UrlDisplayLocation.DetailsOnly)
            .WithUrlForEndpoint(LatticeNodeResource.GatewayEndpoint, url => url.DisplayLocation = UrlDisplayLocation.DetailsOnly)
            .WithUrlForEndpoint(LatticeNodeResource.HttpEndpoint, url => url.DisplayLocation = UrlDisplayLocation.DetailsOnly)
            .WithUrlForEndpoint(LatticeNodeResource.MetricsEndpoint, url => url.DisplayText = "Status page")
            .WithEnvironment(context => context.EnvironmentVariables[ClusterFolder.Variable] = cluster.Folder.Root)
            .WithOtlpExporter()
            .WithArgs(context =>
            {
                string[] start = [.. cluster.Executable.Arguments, "start", number, cluster.Folder.ConfigurationOf(id)];
                Array.ForEach(start, context.Args.Add);
            })
            .WithReadinessCheck([node])
            .OnBeforeResourceStarted((starting, _, cancellation) => NodeConfiguration.WriteAsync(starting, cancellation))
            .WithLatticeCommand(cluster, "snapshot", "Write a snapshot", "Writes a snapshot of all groups of this node.", number)
            .WithLatticeCommand(
                cluster,
                "transfer-leadership",
                "Lead all groups",
                "Makes this node the leader of all groups, until leaders are balanced again.",
                number
            );
    }

    /// <summary>Makes a resource healthy while a majority of these nodes is ready.</summary>
    public static IResourceBuilder<T> WithReadinessCheck<T>(this IResourceBuilder<T> builder, IReadOnlyList<LatticeNodeResource> nodes)
        where T : IResource
    {
        string key = $"{builder.Resource.Name}_ready";
        builder
            .ApplicationBuilder.Services.AddHealthChecks()
            .Add(new HealthCheckRegistration(key, new ReadinessCheck(nodes), failureStatus: null, tags: null));
        return builder.WithHealthCheck(key);
    }

    /// <summary>Adds <c>lattice admin COMMAND</c> to the commands of a resource in the dashboard.</summary>
    public static IResourceBuilder<T> WithLatticeCommand<T>(
        this IResourceBuilder<T> builder,
        LatticeResource cluster,
        string command,
        string title,
        string description,
        params string[] arguments
    )
        where T : IResource =>
        builder.WithCommand(
            command,
            title,
            context => cluster.Executable.RunAsync(cluster.Folder, ["admin", command, .. arguments], context.CancellationToken),
            new CommandOptions
            {
                Description = description,
                UpdateState = context =>
                    context.ResourceSnapshot.State?.Text == KnownResourceStates.Running
                        ? ResourceCommandState.Enabled
                        : ResourceCommandState.Disabled,
            }
        );

    // Nodes tell their addresses to each other and to clients, so no proxy may stand before them.
    private static EndpointAnnotation Listener(string name, string scheme, int port) =>
        new(ProtocolType.Tcp, uriScheme: scheme, name: name, port: port, targetPort: port, isProxied: false) { TargetHost = Loopback };
}
