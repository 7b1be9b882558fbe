using Lattice.Client;
using Orleans.EventSourcing.LogStorage;
using Orleans.Storage;

namespace Lattice.Orleans.Journals;

/// <summary>The events that Orleans' LogStorage has kept for a grain, as one state in its grain storage.</summary>
/// <param name="storage">The storage of the grain's class; null if the silo has none.</param>
/// <param name="name">Name of that state.</param>
/// <param name="grain">The grain.</param>
internal sealed class FormerLog<TEvent>(IGrainStorage? storage, string name, GrainId grain)
    where TEvent : class
{
    public async Task<List<TEvent>> ReadAsync()
    {
        if (storage is null)
        {
            return [];
        }

        var log = new LogStateWithMetaDataAndETag<TEvent>();
        try
        {
            await storage.ReadStateAsync(name, grain, log).ConfigureAwait(true);
            return log.StateAndMetaData.Log;
        }
        catch (Exception e) when (e is not LatticeException)
        {
            throw new InvalidOperationException(
                $"The grain {grain} has no journal, and its grain storage cannot read '{name}' as a log of LogStorage. "
                    + "A grain of StateStorage has no events, and has to keep that provider. "
                    + $"To begin empty, set ContinueLogStorage to false. {e.Message}",
                e
            );
        }
    }
}
