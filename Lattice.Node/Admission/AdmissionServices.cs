using Lattice.Core.Hosting;
using Lattice.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Admission;

internal static class AdmissionServices
{
    public static IServiceCollection AddAdmission(this IServiceCollection services)
    {
        services.TryAddSingleton<AccessLog>();
        return services.AddSingleton<PageAdmission>().AddSingleton<RequestPipeline>();
    }

    /// <summary>Makes the pipeline require a token of every client. The host adds the <see cref="ITokenFile"/>.</summary>
    public static IServiceCollection AddTokenChecks(this IServiceCollection services) =>
        services
            .AddSingleton(CreateTokenStore)
            .AddHostedService<TokenFileWatch>()
            .AddSingleton<RefusalAudit>()
            .AddHostedService(static provided => provided.GetRequiredService<RefusalAudit>())
            .AddSingleton(static provided =>
                SessionShares.Of(provided.GetRequiredService<NodeInfo>(), provided.GetRequiredService<TimeProvider>())
            )
            .AddSingleton<TokenAuthorizer>()
            .AddSingleton<Quotas>()
            .AddSingleton<FairQueue>()
            .AddSingleton<RequestGate>();

    private static TokenStore CreateTokenStore(IServiceProvider services)
    {
        // The replicas are opened after the file is validated.
        var host = new Lazy<ReplicaHost>(services.GetRequiredService<ReplicaHost>);
        return new TokenStore(services.GetRequiredService<ITokenFile>(), services.GetRequiredService<ILogger<TokenStore>>(), () =>
            host.Value.Tokens
        );
    }
}
