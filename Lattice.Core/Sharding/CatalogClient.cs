using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;

namespace Lattice.Core.Sharding;

/// <summary>Changes the catalog in the system group.</summary>
/// <param name="send">Sends a write batch to the system group.</param>
/// <param name="pause">Completes when it is time for another attempt.</param>
internal sealed class CatalogClient(Func<ReadOnlyMemory<byte>, Task<Outcome>> send, Func<Task> pause)
{
    private static readonly byte[] Key = Encoding.UTF8.GetBytes(SystemCatalog.Key);
    private static readonly byte[] CancelledKey = Encoding.UTF8.GetBytes(CancelledMove.Key);

    /// <summary>Changes the catalog; repeats the change if another one was faster.</summary>
    /// <param name="change">Returns the new catalog; null if nothing is to change.</param>
    /// <param name="holds">A condition that is checked after the catalog was read.</param>
    /// <returns>Whether the catalog was written.</returns>
    public async Task<bool> ChangeAsync(Func<SystemCatalog, SystemCatalog?> change, Func<Task<bool>>? holds = null)
    {
        while (true)
        {
            LatticeRecord record = await ReadRecordAsync().ConfigureAwait(false);
            SystemCatalog? next = change(SystemCatalog.Decode(record.Value.Span));
            if (next is null || (holds is not null && !await holds().ConfigureAwait(false)))
            {
                return false;
            }

            CommandResult written = await ExecuteAsync(
                    new Command([Condition.HasRevision(Key, record.Revision)], [Operation.Put(Key, next.Encode())])
                )
                .ConfigureAwait(false);
            if (written.Status == CommandStatus.Done)
            {
                return true;
            }
        }
    }

    /// <summary>Reads the current catalog. The one that this node has applied may be older.</summary>
    public async Task<SystemCatalog> ReadAsync() => SystemCatalog.Decode((await ReadRecordAsync().ConfigureAwait(false)).Value.Span);

    /// <summary>Whether an operator has cancelled a move.</summary>
    public async Task<bool> IsCancelledAsync(SlotMoveOrder order) =>
        await FindAsync(CancelledKey).ConfigureAwait(false) is { } record && CancelledMove.Names(record.Value.Span, order.Id);

    private async Task<LatticeRecord> ReadRecordAsync() =>
        await FindAsync(Key).ConfigureAwait(false) ?? throw new InvalidOperationException("The system group has no catalog.");

    private async Task<LatticeRecord?> FindAsync(byte[] key)
    {
        CommandResult read = await ExecuteAsync(new Command([Condition.IsAbsent(key)], [])).ConfigureAwait(false);
        return read.Status == CommandStatus.ConditionFailed ? read.Records[0] : null;
    }

    private async Task<CommandResult> ExecuteAsync(Command command)
    {
        byte[] batch = WriteBatch.Encode([command]);
        while (true)
        {
            Outcome outcome = await send(batch).ConfigureAwait(false);
            if (outcome.Kind == OutcomeKind.Done)
            {
                return WriteBatch.DecodeResults(outcome.Result)[0];
            }

            await pause().ConfigureAwait(false);
        }
    }
}
