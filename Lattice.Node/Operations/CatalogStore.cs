using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Node.Balancing;
using Lattice.Node.Routing;

namespace Lattice.Node.Operations;

/// <summary>Reads and changes the catalog for operations.</summary>
internal sealed class CatalogStore(SystemRecordStore store, ReplicaHost host)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    // The admin grain may run on a node that was removed, or has not joined yet.
    private bool IsOutside => host.StatusOf(SystemCatalog.Group) is { Role: RaftRole.Removed } or { Configuration.IsEmpty: true };

    /// <summary>Returns the catalog of this node, or that of the leader if this node does not follow it.</summary>
    public async ValueTask<SystemCatalog> GetAsync(TimeSpan within) =>
        IsOutside && await store.ReadAsync(SystemCatalog.Key, within) is { Value.IsEmpty: false } stored
            ? SystemCatalog.Decode(stored.Value.Span)
            : host.Catalog;

    /// <summary>Changes the catalog, and waits until this node has applied the change.</summary>
    /// <param name="change">Returns the new catalog; null if nothing changes. May be called again, also with its own result.</param>
    /// <exception cref="OperationFailedException">The change is not possible, or was not committed.</exception>
    public async Task ChangeAsync(Func<SystemCatalog, SystemCatalog?> change)
    {
        if (IsOutside)
        {
            throw new OperationFailedException(
                "The node that runs the operations is not a member. Stop or add it ('lattice status' names it), and repeat the command."
            );
        }

        string? failure;
        try
        {
            SystemValue known = await ReadAsync("nothing was changed");
            failure = await store.ChangeAsync(
                SystemCatalog.Key,
                known,
                record => change(SystemCatalog.Decode(record.Value.Span))?.Encode(),
                Timeout
            );
        }
        catch (ShardPlanException e)
        {
            failure = e.Message;
        }

        _ = failure is null ? await ReadAsync("the change takes effect when it has one") : throw new OperationFailedException(failure);
    }

    /// <summary>Asks the leader of a move's source to drop the order.</summary>
    /// <exception cref="OperationFailedException">That was not committed.</exception>
    public async Task CancelMoveAsync(ulong id)
    {
        string? failure = await store.ChangeAsync(
            CancelledMove.Key,
            SystemValue.None,
            record => CancelledMove.Names(record.Value.Span, id) ? null : CancelledMove.Encode(id),
            Timeout
        );
        if (failure is not null)
        {
            throw new OperationFailedException($"A move that has begun may continue. {failure}");
        }
    }

    private async Task<SystemValue> ReadAsync(string consequence) =>
        await store.ReadAsync(SystemCatalog.Key, Timeout)
        ?? throw new OperationFailedException(
            $"The system group has no leader, so {consequence}. 'lattice status' shows which nodes are missing."
        );
}
