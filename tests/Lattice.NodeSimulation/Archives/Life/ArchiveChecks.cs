using Lattice.Archive.Format;
using Lattice.Archive.Timelines;

namespace Lattice.NodeSimulation.Archives.Life;

/// <summary>Compares the archive with what has happened: its offers are true, and it keeps its promises.</summary>
internal sealed class ArchiveChecks(SimulatedCluster cluster, ArchiveReader reader, TimeSpan keep, SeededRandom random)
{
    private readonly Dictionary<ulong, Era> _erasOfTimelines = [];
    private readonly List<Promise> _promises = [];

    /// <summary>The numbers of production by the true time, over all restores.</summary>
    public Era Truth { get; } = new(0);

    /// <summary>The eras of copies, whose timelines are not those of production.</summary>
    public HashSet<Era> Copies { get; } = [];

    /// <summary>Timelines that have begun since the last call belong to this era.</summary>
    public async Task AssignTimelinesAsync(Era era)
    {
        foreach (Timeline timeline in await reader.TimelinesAsync())
        {
            _erasOfTimelines.TryAdd(timeline.Header.Id, era);
        }
    }

    /// <summary>The moment of the status has to be restorable in a timeline of production. It then stays so for the kept time.</summary>
    public async Task CheckStatusAsync(ulong untilMs)
    {
        Offer offer = (await reader.ListAsync()).FindLast(each => each.Contains(untilMs) && IsOfProduction(each.Timeline))
            ?? throw new SimulationFailure($"The status says that {Moment.Text(untilMs)} can be restored, but no timeline has it.");
        await RequireExactAsync(offer.Timeline, untilMs, "The status");
        _promises.Add(new Promise(offer.Timeline.Header.Id, untilMs));
        cluster.Coverage.Count("archive life: checks of trimmed timelines", offer.FromMs > offer.Timeline.Header.BeganMs ? 1 : 0);
    }

    public async Task<Offer> FindLastOfProductionAsync() => (await reader.ListAsync()).Last(offer => IsOfProduction(offer.Timeline));

    public async Task CheckOffersAsync(ulong nowMs)
    {
        List<Offer> offers = await reader.ListAsync();
        _promises.RemoveAll(promise => promise.IsOver(nowMs, keep));
        if (_promises.Find(promise => !promise.IsKeptBy(offers)) is { } broken)
        {
            throw new SimulationFailure($"At {Moment.Text(nowMs)}, the promised moment {Moment.Text(broken.AtMs)} has been deleted.");
        }

        Offer offer = random.Pick(offers);
        await RequireExactAsync(offer.Timeline, random.Pick([offer.FromMs, offer.ToMs, Between(offer.FromMs, offer.ToMs)]), "The list");

        // Some hours ahead too: an operator may give the time of the disaster, which the archive has not reached.
        await RequireTruthOrRefusalAsync(Between(Moment.Before(nowMs, keep), nowMs + (ulong)(keep.TotalMilliseconds / 10)), nowMs);
    }

    /// <summary>Forgets the promises that the last fault has broken, but none that a rule of the bucket had to leave.</summary>
    /// <param name="protectedFromMs">Promises of the present history from this time on must have survived.</param>
    public async Task ForgiveLossAsync(ulong protectedFromMs = ulong.MaxValue)
    {
        List<Offer> offers = await reader.ListAsync();
        _promises.RemoveAll(promise => !promise.IsKeptBy(offers) && promise.AtMs < protectedFromMs);
    }

    /// <summary>A restore must not endanger the history that it leaves, however old that becomes.</summary>
    public void MakePromisesLast() => _promises.ForEach(promise => promise.IsForEver = true);

    /// <summary>Returns a promised moment, and its timeline.</summary>
    public async Task<(Timeline Timeline, ulong AtMs)> PickPromiseAsync()
    {
        Promise promise = random.Pick(_promises);
        return ((await reader.TimelinesAsync()).Single(timeline => timeline.Header.Id == promise.Timeline), promise.AtMs);
    }

    private bool IsOfProduction(Timeline timeline) => !Copies.Contains(_erasOfTimelines[timeline.Header.Id]);

    private ulong Between(ulong fromMs, ulong toMs) => (ulong)random.Between((long)fromMs, (long)toMs);

    private async Task RequireExactAsync(Timeline timeline, ulong atMs, string source)
    {
        string what = $"{source} offers {Moment.Text(atMs)} of timeline {timeline.Number}";
        try
        {
            // A timeline outlasts its era if wrong clocks have left no trace in it.
            int[] expected = [.. _erasOfTimelines[timeline.Header.Id].At(atMs), .. IsOfProduction(timeline) ? Truth.At(atMs) : []];
            if ((await reader.RestoreAsync(timeline, atMs)).Number is var found && !expected.Contains(found))
            {
                throw new SimulationFailure(
                    $"{what}, but it has the number {found} instead of {string.Join(" or ", expected.Distinct())}."
                );
            }

            cluster.Coverage.Count("archive life: moments restored");
        }
        catch (ArchiveException e)
        {
            throw new SimulationFailure($"{what}, but it cannot be restored: {e.Message}");
        }
    }

    private async Task RequireTruthOrRefusalAsync(ulong atMs, ulong nowMs)
    {
        try
        {
            Timeline timeline = await reader.ChooseAsync(atMs);
            if ((await reader.RestoreAsync(timeline, atMs)).Number is var found && !Truth.At(atMs).Contains(found))
            {
                throw new SimulationFailure(
                    $"At {Moment.Text(nowMs)}, a restore to {Moment.Text(atMs)} takes timeline {timeline.Number}, and gives the number "
                        + $"{found} instead of {string.Join(" or ", Truth.At(atMs))}."
                );
            }

            cluster.Coverage.Count("archive life: restores without a timeline");
        }
        catch (ArchiveException e)
        {
            cluster.Coverage.Count(
                $"archive life: restores refused{(e.Message.Contains("--timeline", StringComparison.Ordinal) ? " as ambiguous" : "")}"
            );
        }
    }

    private sealed record Promise(ulong Timeline, ulong AtMs)
    {
        public bool IsForEver { get; set; }

        public bool IsOver(ulong nowMs, TimeSpan keep) => !IsForEver && AtMs < Moment.Before(nowMs, keep);

        public bool IsKeptBy(List<Offer> offers) => offers.Exists(offer => offer.Timeline.Header.Id == Timeline && offer.Contains(AtMs));
    }
}
