using Lattice.Client;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Storage;
using Orleans.EventSourcing.LogStorage;
using Orleans.Storage;

namespace Lattice.Orleans.Journals;

/// <summary>The events that Orleans' LogStorage has kept for a grain, as one state in its grain storage.</summary>
/// <param name="storage">The storage of the grain's class; null if the silo has none.</param>
/// <param name="name">Name of that state.</param>
/// <param name="grain">The grain.</param>
/// <param name="warnings">Gets the events that the journal lacks.</param>
internal sealed class FormerLog<TEvent>(IGrainStorage? storage, string name, GrainId grain, SiloWarnings warnings)
    where TEvent : class
{
    public async Task<List<TEvent>> ReadAsync()
    {
        if (storage is null)
        {
            return [];
        }

        var log = new InspectedState<LogStateWithMetaData<TEvent>>();
        try
        {
            await storage.ReadStateAsync(name, grain, log).ConfigureAwait(true);
            return log.State.Log;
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

    /// <summary>Call it for a grain that begins without its log.</summary>
    public async Task WarnIfItHasEventsAsync()
    {
        if (await ReadAsync().ConfigureAwait(true) is [_, ..] events)
        {
            warnings.AddOneOfMany(
                $"log {name}",
                $"The grain {grain} has begun empty, without the {events.Count} events in its log of LogStorage, because ContinueLogStorage "
                    + "is false. Set it to true, so that grains without a journal take their logs over. To give the events up, clear the "
                    + $"state '{name}' of the grain"
            );
        }
    }

    /// <summary>A silo that still uses LogStorage appends to the log, although the journal has taken over from it.</summary>
    public async Task WarnIfAheadOfAsync(GrainJournal journal)
    {
        int logged = (await ReadAsync().ConfigureAwait(true)).Count;
        int missing = logged == 0 ? 0 : logged - await journal.CountInitialEventsAsync().ConfigureAwait(true);
        if (missing > 0)
        {
            warnings.AddOneOfMany(
                $"log {name}",
                $"The journal of the grain {grain} lacks the last {missing} of the {logged} events in its log of LogStorage, which a silo "
                    + "with that provider has written after the switch. Stop such silos, raise the missing events again, and clear the "
                    + $"state '{name}' of the grain"
            );
        }
    }
}
