using System.Reflection;
using Microsoft.Extensions.Configuration;

// Options of the command line: --nodes N, --root FOLDER, --membership lattice|sqlite|postgresql.
// --ConnectionStrings:reports CONNECTION adds a mirror of the shop. Aspire has further ones.
IConfiguration options = new ConfigurationBuilder().AddCommandLine(args).Build();
IDistributedApplicationBuilder builder = DistributedApplication.CreateBuilder(args);

IResourceBuilder<LatticeResource> lattice = builder
    .AddLattice("lattice")
    .WithExecutable(BuiltServer(builder.AppHostDirectory))
    .WithNodes(options.GetValue("nodes", 3));

if (options["root"] is { } root)
{
    lattice.WithDataBindMount(Path.GetFullPath(root));
}

if (options["membership"] is { } membership)
{
    lattice.WithSetting("membership.provider", membership);
    if (membership == "postgresql")
    {
        StoreMembershipInPostgres(lattice);
    }
}

builder
    .AddDotnetProject("web-service", "../samples/WebService")
    .WithHttpEndpoint()
    .WithReference(lattice)
    .WaitFor(lattice)
    .WithHttpHealthCheck("/health")
    // At the end, the dashboard may stop before the service has sent its telemetry. By default the service waits ten seconds for it.
    .WithEnvironment("OTEL_EXPORTER_OTLP_TIMEOUT", "1000");

var shop = builder
    .AddDotnetProject("shop", "../samples/Shop")
    .WithHttpEndpoint()
    .WithEndpoint(name: "silo", env: "Orleans__Endpoints__SiloPort", isProxied: false)
    // Otherwise the silo would wait for that of an earlier start, if that was killed.
    .WithEnvironment("Orleans__ClusterId", Guid.NewGuid().ToString("N"))
    .WithReference(lattice)
    .WaitFor(lattice)
    .WithHttpHealthCheck("/health");

if (builder.Configuration.GetConnectionString("reports") is not null)
{
    IResourceBuilder<IResourceWithConnectionString> reports = builder.AddConnectionString("reports");
    lattice.AddMirror("mirror", "shop", reports);
    shop.WithReference(reports);
}

await builder.Build().RunAsync().ConfigureAwait(false);

// The nodes read the password from their environment, so that no file contains it.
static void StoreMembershipInPostgres(IResourceBuilder<LatticeResource> lattice)
{
    PostgresServerResource server = lattice.ApplicationBuilder.AddPostgres("postgres").Resource;
    IResourceBuilder<PostgresDatabaseResource> database = lattice
        .ApplicationBuilder.CreateResourceBuilder(server)
        .AddDatabase("membership");
    lattice
        .WithSetting(
            "membership.connection",
            ReferenceExpression.Create($"Host={server.Host};Port={server.Port};Database=membership;Username={server.UserNameReference}")
        )
        .WithNodes(lattice.Resource.Nodes.Count, node => node.WithEnvironment("PGPASSWORD", server.PasswordParameter).WaitFor(database));
}

static string BuiltServer(string appHostFolder)
{
    string configuration = Assembly.GetExecutingAssembly().GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
    return Path.GetFullPath($"../Lattice.Cli/bin/{configuration}/net11.0/lattice.dll", appHostFolder);
}
