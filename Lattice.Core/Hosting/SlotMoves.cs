using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.State;

namespace Lattice.Core.Hosting;

/// <summary>
/// Moves slots between groups, as the catalog orders, and deletes the records of slots that a group no longer owns. The node that leads
/// a group does this for it. A new leader continues what the former one began.
/// </summary>
/// <param name="writer">Sends writes to other groups; null if this node cannot.</param>
/// <param name="scheduler">Is told of failures.</param>
internal sealed class SlotMoves(IGroupWriter? writer, INodeScheduler scheduler)
{
    private const int TicksAfterFailure = 100;

    private readonly Dictionary<uint, Task> _running = [];
    private TaskCompletionSource _tick = new();

    /// <summary>Whether a task of this node is running, which needs ticks.</summary>
    public bool IsActive => _running.Count > 0;

    /// <summary>Called with every tick of the node.</summary>
    public void Tick(SystemCatalog catalog, Replica[] replicas)
    {
        TaskCompletionSource tick = _tick;
        _tick = new TaskCompletionSource();
        tick.SetResult();
        if (writer is null)
        {
            return;
        }

        // A task may end after its group has moved away from this node.
        foreach ((uint group, Task task) in _running.Where(running => running.Value.IsCompleted).ToList())
        {
            _running.Remove(group);
            if (task.Exception?.InnerException is { } failure and not LeadershipLostException)
            {
                scheduler.MoveFailed(failure);
                _running[group] = PauseAsync();
            }
        }

        uint? source = catalog.NextMove?.From;
        foreach (Replica replica in replicas)
        {
            if (
                (replica.Watch is null || replica.Group == source)
                && replica.Status is { Role: RaftRole.Leader } status
                && !_running.ContainsKey(replica.Group)
            )
            {
                Start(catalog, replica, status.Slots);
            }
        }
    }

    private void Start(SystemCatalog catalog, Replica replica, SlotTable? table)
    {
        if (catalog.NextMove is { } order && order.From == replica.Group)
        {
            var target = new SlotTableClient(InitialTable(catalog, order.To), batch => WriteAsync(order.To, batch), NextTick);
            var changes = new CatalogClient(batch => WriteAsync(SystemCatalog.Group, batch), NextTick);
            var mover = new SlotMover(Local(catalog, replica), target, changes, order);
            _running[replica.Group] = mover.RunAsync();
        }
        else if (table is { HasLeftovers: true })
        {
            _running[replica.Group] = DeleteLeftoversAsync(Local(catalog, replica));
        }
    }

    /// <summary>Keeps a task that failed from starting again at once.</summary>
    private async Task PauseAsync()
    {
        for (int i = 0; i < TicksAfterFailure; i++)
        {
            await NextTick().ConfigureAwait(false);
        }
    }

    private static async Task DeleteLeftoversAsync(LocalGroup group)
    {
        SlotTable table = await group.Table.ReadAsync().ConfigureAwait(false);
        byte[]? next = [];
        while (next is not null)
        {
            byte[] at = next;
            SlotPage page = await group.RunAsync(loop => SlotReader.ReadLeftovers(loop.State, table, at)).ConfigureAwait(false);
            if (page.Operations.Count > 0 && !await group.Table.ExecuteAsync(table, page.Operations).ConfigureAwait(false))
            {
                // The slots have changed meanwhile.
                return;
            }

            next = page.Next;
            await group.PaceAsync().ConfigureAwait(false);
        }

        await group.Table.ReplaceAsync(table, table with { HasLeftovers = false }, []).ConfigureAwait(false);
    }

    private LocalGroup Local(SystemCatalog catalog, Replica replica) => new(replica, InitialTable(catalog, replica.Group), NextTick);

    private static SlotTable InitialTable(SystemCatalog catalog, uint group) =>
        new() { Owned = SlotSet.Of(slot => catalog.FirstGroupOf(slot) == group) };

    // Each caller gets a task of its own. Of several that await one task, all but the first would continue on the thread pool.
    private Task NextTick() =>
        Volatile
            .Read(ref _tick)
            .Task.ContinueWith(
                static _ => { },
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );

    private Task<Outcome> WriteAsync(uint group, ReadOnlyMemory<byte> batch)
    {
        var done = new TaskCompletionSource<Outcome>();
        writer!.Write(group, batch, done.SetResult);
        return done.Task;
    }
}
