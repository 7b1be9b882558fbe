using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Archiving;

internal static class ArchivingServices
{
    public static IServiceCollection AddArchiving(this IServiceCollection services) =>
        services
            .AddSingleton<ArchiveSource>()
            .AddSingleton<ArchivedCluster>()
            .AddSingleton<SnapshotBarrier>()
            .AddSingleton<ArchiveLog>()
            .AddSingleton<FlushRequests>()
            .AddSingleton<SnapshotRequests>()
            .AddSingleton<FlushAtStop>()
            .AddHostedService<Archiver>()
            .AddHostedService<TargetProbe>();
}
