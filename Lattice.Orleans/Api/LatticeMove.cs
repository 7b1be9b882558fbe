using Lattice.Orleans.Moves;
using Lattice.Orleans.Reminders;
using Lattice.Orleans.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans;

/// <summary>
/// Completes the move from another store, for all grain storages with <see cref="LatticeGrainStorageOptions.MoveFrom"/> and for reminders.
/// It is a service of the silo, and never changes the former store.
/// </summary>
public sealed class LatticeMove
{
    private readonly IServiceProvider _services;

    internal LatticeMove(IServiceProvider services) => _services = services;

    private string Service => _services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId;

    /// <summary>Copies all that Lattice lacks, while grains write. It can be repeated, and leaves newer states as they are.</summary>
    public Task<MoveReport> CopyAsync(FormerStore store, CancellationToken cancellation = default) =>
        RunAsync(store, copies: true, cancellation);

    /// <summary>Checks that each state and reminder has been copied, and is unchanged in the former store. Changes none.</summary>
    public Task<MoveReport> CompareAsync(FormerStore store, CancellationToken cancellation = default) =>
        RunAsync(store, copies: false, cancellation);

    internal async Task<CopiedStates> CopyIntoAsync(LatticeGrainStorage storage, FormerStore store, CancellationToken cancellation)
    {
        if (storage.Former is null)
        {
            throw new InvalidOperationException("The storage has no MoveFrom.");
        }

        var run = new MoveRun([storage], new MovedKinds(_services), copies: true);
        await run.RunAsync(store, Service, cancellation).ConfigureAwait(false);
        return new CopiedStates(run.Report.States, run.Report.Differences);
    }

    private async Task<MoveReport> RunAsync(FormerStore store, bool copies, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(store);
        IEnumerable<LatticeGrainStorage> storages = _services.GetKeyedServices<LatticeGrainStorage>(KeyedService.AnyKey);
        var run = new MoveRun([.. storages.Where(storage => storage.Former is not null)], new MovedKinds(_services), copies);
        await run.RunAsync(store, Service, cancellation).ConfigureAwait(false);

        if (_services.GetService<FormerReminders>() is { IsEnabled: true } reminders)
        {
            run.Report.Reminders = await reminders.CompareAsync(copies, run.Report.AddDifference, cancellation).ConfigureAwait(false);
        }

        if (run.FoundReminders && run.Report.Reminders == 0)
        {
            run.Report.AddDifference(
                "The store has reminders that are not in Lattice. Add its reminder service, and after it UseLatticeReminderService with "
                    + "MoveFromFormerTable."
            );
        }

        run.Report.HasListed = run.Report.States > 0 || run.FoundReminders;
        return run.Report;
    }
}
