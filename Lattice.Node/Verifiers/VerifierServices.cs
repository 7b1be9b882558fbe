using Lattice.Node.Hosting;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Verifiers;

internal static class VerifierServices
{
    public static IServiceCollection AddVerifiers(this IServiceCollection services) =>
        services
            .AddSingleton<HaltNotices>()
            .AddSingleton<RebuildNotice>()
            .AddSingleton<IRebuildParticipant>(static provided => provided.GetRequiredService<RebuildNotice>())
            .AddSingleton<SampleSource>()
            .AddSingleton<IGroupHandlers, GroupHandlers>()
            .AddSingleton<IncidentCollector>()
            .AddSingleton<VerifierReports>()
            .AddSingleton<FallbackVerifiers>()
            .AddHostedService<VerifierScheduler>();
}
