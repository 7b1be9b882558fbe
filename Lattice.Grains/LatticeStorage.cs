using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Lattice.Grains;

/// <summary>
/// Orleans grain storage for the state of Lattice's own grains, hosted in the system group or in the membership database. It
/// contains no client data. Grains work without it and write their state when it is available again. The name is not part of the
/// stored data.
/// </summary>
public static class LatticeStorage
{
    public const string Name = "lattice-internal";

    internal static IGrainStorage? Find(IServiceProvider services) => services.GetKeyedService<IGrainStorage>(Name);
}
