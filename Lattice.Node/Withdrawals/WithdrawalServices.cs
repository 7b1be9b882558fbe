using Lattice.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Withdrawals;

internal static class WithdrawalServices
{
    public static IServiceCollection AddWithdrawals(this IServiceCollection services) =>
        services
            .AddSingleton<NodeWithdrawals>()
            .AddSingleton<WithdrawalExchange>()
            .AddSingleton<ErasureWithdrawals>()
            .AddSingleton<ILoginWithdrawals, LoginWithdrawals>()
            .AddSingleton<IRebuildParticipant>(static provided => provided.GetRequiredService<WithdrawalExchange>())
            .AddHostedService(static provided => provided.GetRequiredService<WithdrawalExchange>());
}
