using Lattice.Core.Hosting;
using Lattice.Node.Hosting;
using Lattice.Node.Settings;
using Lattice.Node.Tokens;
using Lattice.Node.Withdrawals;
using Lattice.Protocol.Streams;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Admission;

public static class AdmissionServices
{
    internal static IServiceCollection AddAdmission(this IServiceCollection services)
    {
        services.TryAddSingleton<AccessLog>();
        return services
            .AddSingleton<TurnQueue>()
            .AddSingleton<PageAdmission>()
            .AddSingleton<RequestPipeline>()
            .AddSingleton(CreateConnectionMemory)
            .AddSingleton<IClientListener, ClientListener>()
            .AddSingleton<ILocalClients, LocalClients>();
    }

    /// <summary>Makes the pipeline require a token of every client. The host adds the <see cref="ITokenFile"/>.</summary>
    public static IServiceCollection AddTokenChecks(this IServiceCollection services) =>
        services
            .AddSingleton(CreateTokenStore)
            .AddSingleton<IWithdrawalSource, TokenWithdrawalSource>()
            .AddHostedService(static provided => provided.GetRequiredService<WithdrawalRecorder>())
            .AddHostedService<TokenFileWatch>()
            .AddSingleton<RefusalAudit>()
            .AddHostedService(static provided => provided.GetRequiredService<RefusalAudit>())
            .AddSingleton(static provided =>
                SessionShares.Of(provided.GetRequiredService<NodeInfo>(), provided.GetRequiredService<TimeProvider>())
            )
            .AddWithEntry<TokenAuthorizer, ITokenAuthorizer>()
            .AddSingleton<Quotas>()
            .AddSingleton<TokenLanes>()
            .AddWithEntry<RequestGate, IRequestGate>();

    private static ConnectionMemory CreateConnectionMemory(IServiceProvider services)
    {
        long scarceBytes = MemoryBudget.Of(services.GetRequiredService<NodeInfo>().Settings).ConnectionBytes;
        return new ConnectionMemory(scarceBytes, maxBytes: 4 * scarceBytes);
    }

    private static TokenStore CreateTokenStore(IServiceProvider services)
    {
        // The replicas are opened after the file is validated, and after the node has followed a primary.
        FollowedTokens followed = services.GetRequiredService<FollowedTokens>();
        var host = new Lazy<ReplicaHost>(services.GetRequiredService<ReplicaHost>);
        var withdrawals = new Lazy<NodeWithdrawals>(services.GetRequiredService<NodeWithdrawals>);
        return new TokenStore(
            services.GetRequiredService<ITokenFile>(),
            services.GetRequiredService<ILogger<TokenStore>>(),
            () => followed() ?? host.Value.Tokens,
            () => followed() is null ? withdrawals.Value.Current : WithdrawalList.None
        );
    }
}
