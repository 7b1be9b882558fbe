namespace Lattice.Client.Core.Recipes;

/// <summary>The request of a health check.</summary>
internal static class ClusterProbe
{
    // This lease never exists, and every token may ask for it.
    private const ulong NoLease = 0;

    /// <summary>Reads a record, which needs a majority of the nodes. Returns the failure; null if the cluster has answered.</summary>
    public static async Task<LatticeException?> FindFailureAsync(ILatticeClient client, CancellationToken cancellation)
    {
        try
        {
            await client.GetLeaseAsync(NoLease, cancellation).ConfigureAwait(false);
            return null;
        }
        catch (LatticeException e)
        {
            return e;
        }
    }
}
