using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Archiving;

internal static class ArchivingServices
{
    /// <summary>The host starts the <see cref="Archiver"/> itself, and the stop of the node ends it.</summary>
    public static IServiceCollection AddArchiving(this IServiceCollection services) =>
        services
            .AddSingleton<ArchiveSource>()
            .AddSingleton<ArchivedCluster>()
            .AddSingleton<SnapshotBarrier>()
            .AddSingleton<PauseRecords>()
            .AddSingleton<StandbyRequests>()
            .AddSingleton<ForcedResumption>()
            .AddSingleton<ArchiveLog>()
            .AddSingleton<FlushRequests>()
            .AddSingleton<SnapshotRequests>()
            .AddSingleton<Archiver>()
            .AddSingleton<ArchivedHistories>()
            .AddSingleton<TargetProbe>()
            .AddSingleton<OtherPrimary>()
            .AddSingleton<TargetWatch>()
            .AddHostedService(static provided => provided.GetRequiredService<TargetWatch>());
}
