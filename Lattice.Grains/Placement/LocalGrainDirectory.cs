using System.Diagnostics.CodeAnalysis;
using Orleans.GrainDirectory;
using Orleans.Metadata;
using Orleans.Runtime.GrainDirectory;

namespace Lattice.Grains.Placement;

/// <summary>
/// An empty grain directory for stateless workers, which every silo places locally. Orleans looks up even stateless workers in
/// the grain directory, and its default directory is partitioned over the silos. After a silo is killed, lookups in its partition
/// fail for seconds, until membership declares the silo dead. Raft groups recover much faster, and their grains must be reachable
/// then.
/// </summary>
internal sealed class LocalGrainDirectory : IGrainDirectory
{
    /// <inheritdoc/>
    public Task<GrainAddress?> Lookup(GrainId grainId) => Task.FromResult<GrainAddress?>(null);

    /// <inheritdoc/>
    public Task<GrainAddress?> Register(GrainAddress address) => Task.FromResult<GrainAddress?>(address);

    /// <inheritdoc/>
    public Task Unregister(GrainAddress address) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task UnregisterSilos(List<SiloAddress> siloAddresses) => Task.CompletedTask;
}

/// <summary>
/// Marks a grain class for the <see cref="LocalGrainDirectory"/>. Silos without Lattice ignore the mark and use their default
/// directory. A <see cref="GrainDirectoryAttribute"/> would require that they have a directory with that name.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class LocalLookupAttribute : Attribute, IGrainPropertiesProviderAttribute
{
    /// <summary>Key of the mark in a grain's properties.</summary>
    public const string Property = "lattice-local-lookup";

    /// <inheritdoc/>
    public void Populate(IServiceProvider services, Type grainClass, GrainType grainType, Dictionary<string, string> properties) =>
        properties[Property] = "true";
}

/// <summary>Selects the <see cref="LocalGrainDirectory"/> for marked grains.</summary>
internal sealed class LocalGrainDirectoryResolver : IGrainDirectoryResolver
{
    private readonly LocalGrainDirectory _directory = new();

    /// <inheritdoc/>
    public bool TryResolveGrainDirectory(
        GrainType grainType,
        GrainProperties? properties,
        [NotNullWhen(true)] out IGrainDirectory? grainDirectory
    )
    {
        grainDirectory = properties?.Properties.ContainsKey(LocalLookupAttribute.Property) == true ? _directory : null;
        return grainDirectory is not null;
    }
}
