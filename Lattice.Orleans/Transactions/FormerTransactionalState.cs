using Lattice.Orleans.Connections;
using Lattice.Orleans.States;
using Lattice.Orleans.Storage;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using Orleans.Transactions;

namespace Lattice.Orleans.Transactions;

/// <summary>
/// Without a transactional storage, Orleans keeps a transactional state in the grain storage of the same name. Once the application adds
/// the transactional storage, that state would appear empty.
/// </summary>
/// <param name="silo">Services of the silo.</param>
/// <param name="provider">Name of both storages.</param>
/// <param name="name">Name of the state.</param>
/// <param name="grain">The activation.</param>
internal sealed class FormerTransactionalState<TState>(IServiceProvider silo, string provider, string name, IGrainContext grain)
    where TState : class, new()
{
    /// <exception cref="InvalidOperationException">The grain storage has the state.</exception>
    public async Task RequireNoneAsync()
    {
        if (await ExistsAsync().ConfigureAwait(true))
        {
            throw new InvalidOperationException(
                $"The transactional state '{name}' of the grain {grain.GrainId} is in the grain storage '{provider}', and would be empty "
                    + "in the transactional storage of that name. Nothing was changed. Remove that call of "
                    + "AddLatticeTransactionalStateStorage, so that Orleans keeps using the grain storage. States that were created "
                    + "since it was added are in the transactional storage, and cannot be loaded without it: save them first."
            );
        }
    }

    /// <summary>Call it if the transactional storage has the state. A silo without that storage may have written another one.</summary>
    public async Task WarnIfExistsAsync()
    {
        if (await ExistsAsync().ConfigureAwait(true))
        {
            silo.GetRequiredService<SiloWarnings>()
                .AddOneOfMany(
                    $"transactional {provider} {name}",
                    $"The transactional state '{name}' of the grain {grain.GrainId} is in the transactional storage, and a silo without "
                        + $"that storage has written another one to the grain storage '{provider}'. The grain lacks these writes. Stop "
                        + "such silos, repeat the writes, and clear the state in the grain storage"
                );
        }
    }

    private async Task<bool> ExistsAsync()
    {
        if (silo.GetKeyedService<IGrainStorage>(provider) is not { } storage || IsNameOfOrdinaryState())
        {
            return false;
        }

        var stored = new InspectedState<TransactionalStateRecord<TState>>();
        await storage.ReadStateAsync(name, grain.GrainId, stored).ConfigureAwait(true);
        return stored.State is { CommittedSequenceId: > 0 } or { PendingStates.Count: > 0 };
    }

    /// <summary>The record in the grain storage is then another state of the grain.</summary>
    private bool IsNameOfOrdinaryState() =>
        grain.GrainInstance is { } instance
        && StateKind.StatesOf(instance.GetType()).Any(state => state.Name == name && StateKind.StorageNamed(state.Storage) == provider);
}
