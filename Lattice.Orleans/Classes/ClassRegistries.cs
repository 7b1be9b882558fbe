using Lattice.Orleans.Connections;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Lattice.Orleans.Classes;

/// <summary>Has one <see cref="ClassRegistry"/> for each cluster in which the providers store states or events.</summary>
internal sealed class ClassRegistries(IServiceProvider services) : IDisposable
{
    private readonly List<ClassRegistry> _all = [];
    private readonly Lock _gate = new();

    /// <summary>Returns those of a silo's providers.</summary>
    public ClassRegistry[] OfSilo() =>
        [
            .. services
                .GetServices<DataProvider>()
                .Where(provider => provider.Options is IStorageProviderSerializerOptions or LatticeStreamOptions)
                .Select(provider => Of(provider.Options))
                .Distinct(),
        ];

    public ClassRegistry Of(LatticeProviderOptions options)
    {
        lock (_gate)
        {
            if (_all.Find(registry => registry.IsFor(options)) is not { } found)
            {
                _all.Add(found = new ClassRegistry(options, services));
            }

            return found;
        }
    }

    public void Dispose() => _all.ForEach(registry => registry.Dispose());
}
