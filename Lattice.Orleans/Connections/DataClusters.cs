using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Orleans.Connections;

internal static class DataClusters
{
    /// <summary>Returns the options of one provider for each cluster that has data of the application.</summary>
    public static List<LatticeProviderOptions> Of(IServiceProvider services)
    {
        List<LatticeProviderOptions> clusters = [];
        foreach (DataProvider provider in services.GetServices<DataProvider>())
        {
            if (!clusters.Exists(provider.Options.SharesClusterWith))
            {
                clusters.Add(provider.Options);
            }
        }

        return clusters;
    }
}
