namespace Lattice.Core.Sharding;

/// <summary>Slows a copy or a deletion of records down while clients use the node, so that they get most of its time.</summary>
/// <param name="clientBatches">Counts the batches that clients have sent to the node's replicas.</param>
/// <param name="nextTick">Completes with the next tick of the node.</param>
internal sealed class CopyPace(Func<long> clientBatches, Func<Task> nextTick)
{
    // With ticks of 50 ms and pages of 256 KiB, 20 MiB/s.
    private const int PagesPerTick = 4;

    private long _batchesBefore = clientBatches();
    private int _pages;

    /// <summary>Called after each page of records.</summary>
    public Task AfterPageAsync()
    {
        if (++_pages % PagesPerTick != 0)
        {
            return Task.CompletedTask;
        }

        // A single caller that waits for each reply sends about one batch during a page.
        long batches = clientBatches();
        bool isInUse = batches - _batchesBefore >= PagesPerTick / 2;
        _batchesBefore = batches;
        return isInUse ? nextTick() : Task.CompletedTask;
    }
}
