using Aspire.Hosting.ApplicationModel;
using Lattice.Aspire.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Aspire.Hosting;

/// <summary>Adds Lattice clusters to an AppHost.</summary>
public static class LatticeBuilderExtensions
{
    private const int DefaultNodes = 3;
    private const int MaxNodes = 9;

    /// <summary>
    /// Adds a cluster of three nodes, which run <c>lattice start</c>. Its data is temporary, unless
    /// <see cref="WithDataVolume"/> or <see cref="WithDataBindMount"/> keeps it.
    /// </summary>
    /// <remarks>
    /// The <c>lattice</c> command has to be on the <c>PATH</c>, or named with <see cref="WithExecutable"/>. The resource is healthy
    /// while a majority of the nodes is ready. It is not part of a deployment: use <c>AddConnectionString</c> there.
    /// </remarks>
    /// <param name="builder">The AppHost's builder.</param>
    /// <param name="name">Name of the resource, of its connection string and of the cluster.</param>
    public static IResourceBuilder<LatticeResource> AddLattice(this IDistributedApplicationBuilder builder, [ResourceName] string name)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(name);
        var cluster = new LatticeResource(name);

        // The AppHost ends after the nodes. So the next start finds their ports and data directories free.
        builder.Configuration["DcpPublisher:WaitForResourceCleanup"] ??= "true";
        return builder
            .AddResource(cluster)
            .WithInitialState(
                new CustomResourceSnapshot
                {
                    ResourceType = "Lattice",
                    State = KnownResourceStates.Starting,
                    Properties = [],
                }
            )
            .ExcludeFromManifest()
            .WithReadinessCheck(cluster.Nodes)
            .OnInitializeResource(StartAsync)
            .WithLatticeCommand(cluster, "balance-leaders", "Balance leaders", "Distributes the leaders of the groups to all nodes.")
            .WithNodes(DefaultNodes);
    }

    /// <summary>Sets the number of nodes.</summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="count">Number of nodes, 1 to 9. Data that is kept needs the same number at each start.</param>
    /// <param name="configure">Configures each node's resource, for example its environment.</param>
    public static IResourceBuilder<LatticeResource> WithNodes(
        this IResourceBuilder<LatticeResource> builder,
        int count,
        Action<IResourceBuilder<LatticeNodeResource>>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, MaxNodes);
        LatticeResource cluster = builder.Resource;
        IDistributedApplicationBuilder application = builder.ApplicationBuilder;
        while (cluster.Nodes.Count > count)
        {
            LatticeNodeResource last = cluster.Nodes[^1];
            cluster.Remove(last);
            application.Resources.Remove(last);
        }

        while (cluster.Nodes.Count < count)
        {
            NodeResources.Add(application, cluster, cluster.Nodes.Count + 1);
        }

        foreach (LatticeNodeResource node in cluster.Nodes)
        {
            configure?.Invoke(application.CreateResourceBuilder(node));
        }

        return builder;
    }

    /// <summary>Keeps the data in a folder of the current user, for the next start of this AppHost.</summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="name">Name of the folder. Default: derived from the AppHost's path and the resource.</param>
    public static IResourceBuilder<LatticeResource> WithDataVolume(this IResourceBuilder<LatticeResource> builder, string? name = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        string volumes = Path.Combine(
            Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify),
            "lattice",
            "volumes"
        );
        return builder.WithDataBindMount(Path.Combine(volumes, name ?? VolumeNameGenerator.Generate(builder, "data")));
    }

    /// <summary>Keeps the data in a folder.</summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="source">Path of the folder, absolute or relative to the AppHost's directory. It is created if necessary.</param>
    public static IResourceBuilder<LatticeResource> WithDataBindMount(this IResourceBuilder<LatticeResource> builder, string source)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(source);
        builder.Resource.Folder = new ClusterFolder(
            Path.GetFullPath(source, builder.ApplicationBuilder.AppHostDirectory),
            IsTemporary: false
        );
        return builder;
    }

    /// <summary>Sets the program that runs the nodes.</summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="program">
    /// Path of the <c>lattice</c> binary or of <c>lattice.dll</c>, absolute or relative to the AppHost's directory, or the name of a
    /// program on the <c>PATH</c>.
    /// </param>
    /// <param name="arguments">Its first arguments. Example for a local .NET tool: <c>"dotnet", "lattice"</c>.</param>
    public static IResourceBuilder<LatticeResource> WithExecutable(
        this IResourceBuilder<LatticeResource> builder,
        string program,
        params string[] arguments
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(program);
        LatticeResource cluster = builder.Resource;
        cluster.Executable = LatticeExecutable.Of(program, arguments, builder.ApplicationBuilder.AppHostDirectory);
        foreach (ExecutableResource process in cluster.Mirrors.Concat(cluster.Nodes))
        {
            builder.ApplicationBuilder.CreateResourceBuilder(process).WithCommand(cluster.Executable.Command);
        }

        return builder;
    }

    /// <summary>Adds a process that runs <c>lattice mirror run</c>, and so keeps an application's data in tables of PostgreSQL.</summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="name">Name of the resource.</param>
    /// <param name="serviceId">The <c>ServiceId</c> of the Orleans application.</param>
    /// <param name="database">A database of PostgreSQL, or its connection string.</param>
    public static IResourceBuilder<ExecutableResource> AddMirror(
        this IResourceBuilder<LatticeResource> builder,
        [ResourceName] string name,
        string serviceId,
        IResourceBuilder<IResourceWithConnectionString> database
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(serviceId);
        ArgumentNullException.ThrowIfNull(database);
        LatticeResource cluster = builder.Resource;
        IResourceBuilder<ExecutableResource> mirror = builder
            .ApplicationBuilder.AddExecutable(name, cluster.Executable.Command, builder.ApplicationBuilder.AppHostDirectory)
            .ExcludeFromManifest()
            .WithArgs(context => Array.ForEach<string>([.. cluster.Executable.Arguments, "mirror", "run", serviceId], context.Args.Add))
            .WithEnvironment(context => context.EnvironmentVariables[ClusterFolder.Variable] = cluster.Folder.Root)
            .WithEnvironment("LATTICE_MIRROR_TO", database)
            .WaitFor(builder)
            .WaitFor(database);
        cluster.Mirrors.Add(mirror.Resource);
        return mirror;
    }

    /// <summary>Sets a key of the nodes' configuration file.</summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="key">Section and key, for example <c>storage.sync_on_write</c>.</param>
    /// <param name="value">
    /// A string, <see cref="int"/> or <see cref="bool"/>, or an <see cref="IValueProvider"/> such as a
    /// <see cref="ReferenceExpression"/>, which is evaluated when a node starts.
    /// </param>
    public static IResourceBuilder<LatticeResource> WithSetting(this IResourceBuilder<LatticeResource> builder, string key, object value)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(key);
        if (key.Split('.') is not [{ Length: > 0 }, { Length: > 0 }])
        {
            throw new ArgumentException($"'{key}' has to be a section and a key, such as storage.sync_on_write.", nameof(key));
        }

        if (value is not (string or int or bool or IValueProvider))
        {
            throw new ArgumentException($"The value of '{key}' has to be a string, int, bool or IValueProvider.", nameof(value));
        }

        builder.Resource.Settings[key] = value;
        return builder;
    }

    private static async Task StartAsync(LatticeResource cluster, InitializeResourceEvent start, CancellationToken cancellation)
    {
        cluster.Folder.Create();
        start.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopped.Register(cluster.Folder.DeleteIfTemporary);
        await start.Eventing.PublishAsync(new ConnectionStringAvailableEvent(cluster, start.Services), cancellation).ConfigureAwait(false);
        await start
            .Notifications.PublishUpdateAsync(cluster, snapshot =>
                snapshot with
                {
                    State = KnownResourceStates.Running,
                    StartTimeStamp = DateTime.UtcNow,
                    Properties = [.. snapshot.Properties, new ResourcePropertySnapshot(ClusterFolder.Variable, cluster.Folder.Root)],
                }
            )
            .ConfigureAwait(false);
    }
}
