using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Sharding;

/// <summary>
/// Moves slots between groups, as the catalog orders, and deletes the records of slots that a group no longer owns. The node that leads
/// a group does this for it. A new leader continues what the former one began.
/// </summary>
/// <param name="writer">Sends writes to other groups; null if this node cannot.</param>
/// <param name="scheduler">Is told of failures.</param>
/// <param name="ticks">Ticks of the node.</param>
internal sealed class SlotMoves(IGroupWriter? writer, INodeScheduler scheduler, TickSignal ticks)
{
    private const int TicksAfterFailure = 100;

    private readonly Dictionary<uint, Task> _running = [];
    private volatile Replica[] _replicas = [];

    /// <summary>Whether a task of this node is running, which needs ticks.</summary>
    public bool IsActive => _running.Count > 0;

    private CatalogClient Catalog => new(batch => writer!.WriteAsync(SystemCatalog.Group, batch), ticks.NextAsync);

    /// <summary>Called with every tick of the node.</summary>
    public void Tick(SystemCatalog catalog, Replica[] replicas)
    {
        if (writer is null)
        {
            return;
        }

        _replicas = replicas;

        // A task may end after its group has moved away from this node.
        foreach ((uint group, Task task) in _running.Where(running => running.Value.IsCompleted).ToList())
        {
            _running.Remove(group);
            if (task.Exception?.InnerException is { } failure and not LeadershipLostException)
            {
                scheduler.MoveFailed(failure);
                _running[group] = ticks.WaitAsync(TicksAfterFailure);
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
            var target = new SlotTableClient(
                InitialTable(catalog, order.To),
                batch => writer!.WriteAsync(order.To, batch),
                ticks.NextAsync
            );

            var mover = new SlotMover(Local(catalog, replica), target, Catalog, order);
            _running[replica.Group] = mover.RunAsync();
        }
        else if (table is { HasLeftovers: true })
        {
            _running[replica.Group] = DeleteLeftoversAsync(Local(catalog, replica));
        }
        else if (table is { Move.Role: SlotMoveRole.Target } && catalog.NextMove?.To != replica.Group)
        {
            _running[replica.Group] = DiscardCopyAsync(Local(catalog, replica), replica.Group);
        }
    }

    // A new leader of the source may begin an attempt while the former one cancels the move.
    private async Task DiscardCopyAsync(LocalGroup group, uint id)
    {
        SlotTable table = await group.Table.ReadAsync().ConfigureAwait(false);
        if (table.Move is { Role: SlotMoveRole.Target } && (await Catalog.ReadAsync().ConfigureAwait(false)).NextMove?.To != id)
        {
            await group.Table.ReplaceAsync(table, table with { Move = null, HasLeftovers = true }, []).ConfigureAwait(false);
        }
    }

    private static async Task DeleteLeftoversAsync(LocalGroup group)
    {
        SlotTable table = await group.Table.ReadAsync().ConfigureAwait(false);
        if (!table.HasLeftovers)
        {
            // The status was that of an earlier entry. Another version of the table would mislead the watches that follow a move.
            return;
        }

        byte[]? next = [];
        while (next is not null)
        {
            List<IReadOnlyList<Operation>> pages = [];
            while (next is { } at && group.Pace.HasRoomAfter(pages))
            {
                SlotPage page = await group.RunAsync(loop => SlotReader.ReadLeftovers(loop.State, table, at)).ConfigureAwait(false);
                pages.Add(page.Operations);
                next = page.Next;
            }

            pages.RemoveAll(page => page.Count == 0);
            if (pages.Count > 0 && !await group.Table.ExecuteAsync(table, pages).ConfigureAwait(false))
            {
                // The slots have changed meanwhile.
                return;
            }

            await group.Pace.AfterPageAsync().ConfigureAwait(false);
        }

        await group.Table.ReplaceAsync(table, table with { HasLeftovers = false }, []).ConfigureAwait(false);
    }

    private LocalGroup Local(SystemCatalog catalog, Replica replica) =>
        new(replica, InitialTable(catalog, replica.Group), ticks.NextAsync, new CopyPace(CountClientBatches, ticks.NextAsync));

    private long CountClientBatches() =>
        _replicas.Where(replica => replica.Group != SystemCatalog.Group).Sum(replica => replica.ClientBatches);

    private static SlotTable InitialTable(SystemCatalog catalog, uint group) =>
        new() { Owned = SlotSet.Of(slot => catalog.FirstGroupOf(slot) == group) };
}
