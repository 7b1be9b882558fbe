using Lattice.Client;
using Lattice.Node.Admission;
using Lattice.Node.Calls;
using Lattice.Node.Compatibility;
using Lattice.Node.Hosting;
using Lattice.Node.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Applications;

internal static class ApplicationServices
{
    public static IServiceCollection AddApplications(this IServiceCollection services) =>
        services.AddSingleton(CreateWatch).AddHostedService<ApplicationMetrics>();

    /// <summary>The node needs no token for its own reads. Whoever shows their results checks that of the viewer.</summary>
    private static ApplicationWatch CreateWatch(IServiceProvider services)
    {
        var pipeline = new RequestPipeline(
            services.GetRequiredService<ShardRouter>(),
            services.GetRequiredService<HomeGroupRouter>(),
            services.GetRequiredService<CallDispatcher>(),
            services.GetRequiredService<TopologySource>(),
            services.GetRequiredService<PageAdmission>()
        )
        {
            CountsReads = false,
        };
        LatticeClient client = new LocalClients(pipeline, services.GetRequiredService<NodeInfo>()).For(
            new ClientIdentity(null, null, "node")
        );
        return new ApplicationWatch(
            client,
            services.GetRequiredService<TimeProvider>(),
            services.GetRequiredService<ILogger<ApplicationWatch>>()
        );
    }
}
