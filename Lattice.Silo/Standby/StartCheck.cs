using System.Data.Common;
using Lattice.Core.Startup;
using Lattice.Silo.Configuration;
using Lattice.Silo.Connections;
using Lattice.Silo.Membership;

namespace Lattice.Silo.Standby;

/// <summary>Checks what a promoted node needs and a following one does not: the membership database, and the port of etcd's API.</summary>
internal sealed class StartCheck(NodeSettings settings)
{
    private bool _isPrepared;

    /// <summary>Returns what is missing; null if nothing is.</summary>
    public async Task<string?> RunAsync(CancellationToken cancellation)
    {
        try
        {
            PortCheck.RunForEtcd(settings, cancellation);
            if (!_isPrepared || !await CanConnectAsync(cancellation))
            {
                await MembershipDatabase.PrepareAsync(settings, cancellation);
                _isPrepared = settings.Membership.Provider != MembershipProvider.Lattice;
            }

            return null;
        }
        catch (Exception e) when (e is NodeStartException or MembershipDatabaseException)
        {
            return e.Message;
        }
    }

    /// <summary>The preparation changes the database, so it is not repeated without a reason.</summary>
    private async Task<bool> CanConnectAsync(CancellationToken cancellation)
    {
        try
        {
            await using DbConnection connection = await MembershipDatabase.OpenAsync(settings.Membership, cancellation);
            return true;
        }
        catch (Exception) when (!cancellation.IsCancellationRequested)
        {
            // The preparation names the cause.
            return false;
        }
    }
}
