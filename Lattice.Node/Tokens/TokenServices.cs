using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Tokens;

internal static class TokenServices
{
    public static IServiceCollection AddTokens(this IServiceCollection services) =>
        services
            .AddSingleton<TokenCollector>()
            .AddSingleton<TokenService>()
            .AddSingleton<WithdrawalRecorder>()
            .AddSingleton<ProtectionGuard>()
            .AddHostedService<ProtectionRecorder>();
}
