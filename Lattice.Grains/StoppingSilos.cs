using Lattice.Node.Hosting;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Services;

namespace Lattice.Grains;

/// <summary>Finds the other silos that stop: those that Orleans lists so, and those without a node that say so.</summary>
internal sealed class StoppingSilos(IServiceProvider services) : GrainServiceClient<IStopService>(services)
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2);

    private readonly IServiceProvider _services = services;

    /// <summary>Returns their names.</summary>
    public async Task<string[]> FindAsync(CancellationToken cancellation)
    {
        SiloAddress self = _services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        MembershipTableData table = await _services.GetRequiredService<IMembershipTable>().ReadAllAsync(cancellation).ConfigureAwait(false);
        MembershipEntry[] others = [.. table.Members.Select(row => row.Item1).Where(silo => !silo.SiloAddress.Equals(self))];
        bool[] stops = await Task.WhenAll(others.Select(IsStoppingAsync)).ConfigureAwait(false);
        return [.. others.Where((_, i) => stops[i]).Select(silo => silo.SiloName)];
    }

    /// <summary>A silo without <c>JoinLattice</c> cannot answer.</summary>
    private async Task<bool> IsStoppingAsync(MembershipEntry silo)
    {
        if (silo.Status != SiloStatus.Active || NodeInfo.TryParse(silo.SiloName, out _))
        {
            return silo.Status == SiloStatus.ShuttingDown;
        }

        Task<bool> answer = GetGrainService(silo.SiloAddress).IsStopping().AsTask();
        TaskWaits.Observe(answer);
        return await answer.WaitAtMostAsync(AnswerTimeout, TimeProvider.System).ConfigureAwait(false) && await answer.ConfigureAwait(false);
    }
}
