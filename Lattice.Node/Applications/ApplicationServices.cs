using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Node.Admission;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Applications;

internal static class ApplicationServices
{
    public static IServiceCollection AddApplications(this IServiceCollection services) =>
        services
            .AddSingleton(CreateWatch)
            .AddHostedService<ApplicationMetrics>()
            .AddSingleton(CreateErasureUpkeep)
            .AddSingleton<IErasureGate>(static node => node.GetRequiredService<ErasureUpkeep>())
            .AddHostedService(static node => node.GetRequiredService<ErasureUpkeep>());

    private static ErasureUpkeep CreateErasureUpkeep(IServiceProvider node) =>
        ActivatorUtilities.CreateInstance<ErasureUpkeep>(
            node,
            new Lazy<LatticeClient>(() => LocalClients.CreateOwn(node, countsReads: false, seesErased: true))
        );

    /// <summary>The page and the commands check the token of their viewer.</summary>
    private static ApplicationWatch CreateWatch(IServiceProvider node) =>
        ActivatorUtilities.CreateInstance<ApplicationWatch>(node, LocalClients.CreateOwn(node, countsReads: false));
}
