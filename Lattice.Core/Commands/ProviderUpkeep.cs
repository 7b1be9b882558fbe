using Lattice.Grains.Requests;
using Lattice.Protocol.Applications;

namespace Lattice.Core.Commands;

/// <summary>
/// Recognizes the writes that the Orleans providers need to deliver stored events, to start a silo and to use its indexes. They add
/// hardly any bytes. Without them, an application at its quota could not free any.
/// </summary>
/// <remarks>
/// The move of a failed event is not among them. Its subscriber has probably failed because of the quota, so the event is better off
/// in its queue than among the dead letters.
/// </remarks>
public static class ProviderUpkeep
{
    /// <summary>Returns the numbers of these commands.</summary>
    public static List<int> InWrites(ReadOnlySpan<byte> batch) => CommandSearch.Find(batch, IsUpkeep);

    private static bool IsUpkeep(ParsedCommand command, ReadOnlySpan<byte> batch)
    {
        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            bool mayGrow = operation.Kind is OperationKind.Put or OperationKind.Increment;
            if (mayGrow && !IsOfUpkeep(batch[operation.Key], batch[operation.Value]))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Before Orleans delivers the first event of a stream, it adds the queue's reader to the stream's subscriptions.</summary>
    private static bool IsOfUpkeep(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        ProviderRecords.KindOf(key, value) switch
        {
            RecordKind.Subscriptions or RecordKind.SubscribedNamespace or RecordKind.IndexStatus => true,
            RecordKind.Layout or RecordKind.Silo or RecordKind.QueueGate or RecordKind.SubscriberCursor => true,

            // A command that changes this counter appends an event.
            RecordKind.QueuePosition => !key.EndsWith("/last"u8),
            _ => false,
        };
}
