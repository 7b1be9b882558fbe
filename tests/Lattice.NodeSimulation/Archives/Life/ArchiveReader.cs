using System.Globalization;
using System.Text;
using Lattice.Archive.Format;
using Lattice.Archive.Replay;
using Lattice.Archive.Timelines;
using Lattice.Core.Replay;
using Lattice.NodeSimulation.Applications;
using Lattice.NodeSimulation.Operators;

namespace Lattice.NodeSimulation.Archives.Life;

/// <summary>A range of <c>lattice archive list</c>.</summary>
internal sealed record Offer(Timeline Timeline, ulong FromMs, ulong ToMs)
{
    public bool Contains(ulong atMs) => FromMs <= atMs && atMs <= ToMs;
}

/// <summary>What the commands of an operator with these keys get from the bucket.</summary>
internal sealed class ArchiveReader(SimulatedCluster cluster, SimulatedBucket bucket, Func<ArchiveKeys> keys, SeededRandom random)
{
    private readonly ArchiveRoot _root = new(new ObjectStore(bucket.Connect(process: null), cluster.Clock, default), keys);

    public Task<List<Timeline>> TimelinesAsync() => _root.ListAsync(damaged: static _ => { });

    public async Task<List<Offer>> ListAsync()
    {
        var offers = new List<Offer>();
        foreach (Timeline timeline in await TimelinesAsync())
        {
            offers.AddRange(
                (await TimelineInventory.OfAsync(timeline)).Ranges.Select(range => new Offer(timeline, range.FromMs, range.ToMs))
            );
        }

        return offers;
    }

    /// <summary>Chooses as a restore without <c>--timeline</c> does.</summary>
    /// <exception cref="ArchiveException">It refuses.</exception>
    public async Task<Timeline> ChooseAsync(ulong atMs) =>
        await TimelineSelection.AtAsync(await TimelineRange.OfAllAsync(await TimelinesAsync()), atMs);

    /// <summary>Returns the application's number at a moment, and that moment as a backup.</summary>
    /// <exception cref="ArchiveException">It cannot be restored.</exception>
    public async Task<(int Number, Backup Backup)> RestoreAsync(Timeline timeline, ulong atMs)
    {
        var scratch = new Machine(0, cluster.Clock, random.Fork(), new Coverage());
        scratch.Disk.CreateDirectory("/scratch");
        using RestoredState state = await new PointInTime(timeline, scratch.Disk, "/scratch", () =>
        {
            scratch.Store.Wipe();
            return scratch.Store.Open();
        }).RestoreAsync(atMs);
        int number = state
            .Records(Encoding.UTF8.GetBytes(Site.Key))
            .Select(found => int.Parse(found.Record.Value.Span, CultureInfo.InvariantCulture))
            .SingleOrDefault();
        return (number, Backup.Of(state, new Period(Contents.None, Contents.None), history: 0));
    }
}
