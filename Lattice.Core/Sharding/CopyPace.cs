using Lattice.Core.State;
using Lattice.Grains.Requests;

namespace Lattice.Core.Sharding;

/// <summary>Slows a copy or a deletion of records down while clients use the node, so that they get most of its time.</summary>
/// <param name="clientBatches">Counts the batches that clients have sent to the node's replicas.</param>
/// <param name="nextTick">Completes with the next tick of the node.</param>
internal sealed class CopyPace(Func<long> clientBatches, Func<Task> nextTick)
{
    // With ticks of 50 ms and pages of 256 KiB, 20 MiB/s.
    private const int PagesPerTick = 4;

    // On a node without clients, the round trips take longer than the work.
    private const int PagesWithoutClients = 8;

    private long _batchesBefore = clientBatches();
    private int _pages;
    private int _pagesAtOnce = 1;

    /// <summary>Whether a further page may go into the same batch as these.</summary>
    public bool HasRoomAfter(IReadOnlyCollection<IReadOnlyList<Operation>> pages) =>
        pages.Count < _pagesAtOnce && pages.Sum(page => page.Sum(o => (long)o.Key.Length + o.Value.Length)) < 2 * SlotReader.MaxBytes;

    /// <summary>Called after each batch of pages.</summary>
    public Task AfterPageAsync()
    {
        if (++_pages % PagesPerTick != 0)
        {
            return Task.CompletedTask;
        }

        // A single caller that waits for each reply sends about one batch during a page.
        long batches = clientBatches();
        bool isInUse = batches - _batchesBefore >= PagesPerTick / 2;
        _pagesAtOnce = batches == _batchesBefore ? PagesWithoutClients : 1;
        _batchesBefore = batches;
        return isInUse ? nextTick() : Task.CompletedTask;
    }
}
