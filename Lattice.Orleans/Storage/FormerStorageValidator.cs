using Lattice.Orleans.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Storage;

namespace Lattice.Orleans.Storage;

/// <summary>
/// Checks at the start of a silo that the storage in <see cref="LatticeGrainStorageOptions.MoveFrom"/> exists. Without this check, the
/// first call of each grain would fail, or wait forever if storages name each other.
/// </summary>
/// <param name="services">Services of the silo.</param>
/// <param name="options">Options of the storage.</param>
/// <param name="name">Name of the storage.</param>
internal sealed class FormerStorageValidator(IServiceProvider services, LatticeGrainStorageOptions options, string name)
    : IConfigurationValidator
{
    /// <inheritdoc/>
    public void ValidateConfiguration()
    {
        if (options.MoveFrom is not { } former)
        {
            return;
        }

        if (former == name)
        {
            throw new OrleansConfigurationException(
                $"The grain storage '{name}' has MoveFrom = '{former}', its own name. Give the former storage another name, "
                    + "and set MoveFrom to that."
            );
        }

        // Other providers have no such options, so their MoveFrom is null.
        List<string> chain = [name];
        for (string? next = former; next is not null; next = services.GetProviderOptions<LatticeGrainStorageOptions>(next).MoveFrom)
        {
            chain.Add(next);
            if (chain.IndexOf(next) < chain.Count - 1)
            {
                throw new OrleansConfigurationException(
                    $"Grain storages name each other in MoveFrom: '{string.Join("' → '", chain)}'. Remove MoveFrom from the former one."
                );
            }
        }

        if (services.GetKeyedService<IGrainStorage>(former) is not { } storage)
        {
            throw new OrleansConfigurationException(
                $"The grain storage '{name}' has MoveFrom = '{former}', but the silo has no grain storage with this name. Add the former "
                    + "storage with this name, or remove MoveFrom if all states have been copied."
            );
        }

        if (HasRedisExpiry(storage, former))
        {
            throw new OrleansConfigurationException(
                $"The grain storage '{name}' has MoveFrom = '{former}', whose states expire (EntryExpiry). The copies would not. "
                    + "To begin without these states, replace MoveFrom by TimeToLive. To keep them for good, remove EntryExpiry."
            );
        }
    }

    /// <summary>By reflection, because this package does not depend on Redis.</summary>
    private bool HasRedisExpiry(IGrainStorage storage, string former)
    {
        if (storage.GetType().Assembly.GetType("Orleans.Persistence.RedisStorageOptions") is not { } optionsType)
        {
            return false;
        }

        Type monitorType = typeof(IOptionsMonitor<>).MakeGenericType(optionsType);
        object? redis = monitorType.GetMethod(nameof(IOptionsMonitor<>.Get))!.Invoke(services.GetRequiredService(monitorType), [former]);
        return optionsType.GetProperty("EntryExpiry")?.GetValue(redis) is not null;
    }
}
