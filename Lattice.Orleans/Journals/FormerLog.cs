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
    private string Dismissal =>
        $"To end this warning, delete the record of the state '{name}' in the grain storage. "
        + "Do not call ClearLogAsync, which clears the journal";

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
                $"The grain {grain} has begun empty, without the {events.Count} events in its log of LogStorage, because "
                    + $"ContinueLogStorage is false. Set it to true, so that grains without a journal take their logs over. {Dismissal}"
            );
        }
    }

    /// <summary>A silo that still uses LogStorage appends to the log, although the journal has taken over from it.</summary>
    public async Task WarnIfAheadOfAsync(GrainJournal journal)
    {
        int logged = (await ReadAsync().ConfigureAwait(true)).Count;
        int takenOver = logged == 0 ? 0 : await journal.CountInitialEventsAsync().ConfigureAwait(true);
        if (logged != takenOver)
        {
            warnings.AddOneOfMany(
                $"log {name}",
                $"The journal of the grain {grain} began with {takenOver} events, and its log of LogStorage has {logged}. "
                    + "Either a silo with that provider has changed the log after the switch, or ContinueLogStorage was false. "
                    + $"Stop such silos, and raise the missing events again. {Dismissal}"
            );
        }
    }
}
