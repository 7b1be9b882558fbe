using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Archiving;

internal static class ArchivingServices
{
    /// <summary>The host starts and stops the <see cref="Archiver"/> itself.</summary>
    public static IServiceCollection AddArchiving(this IServiceCollection services) =>
        services
            .AddSingleton<ArchiveSource>()
            .AddSingleton<ArchivedCluster>()
            .AddSingleton<SnapshotBarrier>()
            .AddSingleton<ArchiveLog>()
            .AddSingleton<FlushRequests>()
            .AddSingleton<SnapshotRequests>()
            .AddSingleton<FlushAtStop>()
            .AddSingleton<Archiver>()
            .AddHostedService<TargetProbe>();
}
