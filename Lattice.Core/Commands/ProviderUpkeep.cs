using Lattice.Grains.Requests;

namespace Lattice.Core.Commands;

/// <summary>
/// Recognizes the writes that the Orleans providers need to deliver stored events, to start a silo and to use its indexes. They add
/// hardly any bytes. Without them, an application at its quota could not free any.
/// </summary>
/// <remarks>
/// The move of a failed event is not among them. Its subscriber has probably failed because of the quota, so the event is better off
/// in its queue than among the dead letters.
/// </remarks>
internal static class ProviderUpkeep
{
    /// <summary>Returns the numbers of these commands.</summary>
    public static List<int> InWrites(ReadOnlySpan<byte> batch) => CommandSearch.Find(batch, IsUpkeep);

    private static bool IsUpkeep(ParsedCommand command, ReadOnlySpan<byte> batch)
    {
        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            ReadOnlySpan<byte> key = batch[operation.Key];
            bool mayGrow = operation.Kind is OperationKind.Put or OperationKind.Increment;
            if (mayGrow && !IsPositionInQueue(key) && !ListsSubscribers(key) && !DescribesIndex(key))
            {
                return false;
            }
        }

        return true;
    }

    private static bool IsPositionInQueue(ReadOnlySpan<byte> key) =>
        Has(key, "/streams/{"u8) && (key.EndsWith("}/delivered"u8) || key.EndsWith("}/base"u8));

    /// <summary>Before Orleans delivers the first event of a stream, it adds the queue's reader to the stream's subscriptions.</summary>
    private static bool ListsSubscribers(ReadOnlySpan<byte> key) =>
        Has(key, "/streams/subscribers/"u8) || Has(key, "/state/PubSubRendezvousGrain/"u8);

    /// <summary>The progress of an index, and the records by which silos announce that they have it.</summary>
    private static bool DescribesIndex(ReadOnlySpan<byte> key) =>
        (Has(key, "/indexes/"u8) || Has(key, "/unique-indexes/"u8))
        && !Has(key, "/entries/"u8)
        && (key.EndsWith("/progress"u8) || Has(key, "/silos/"u8));

    private static bool Has(ReadOnlySpan<byte> key, ReadOnlySpan<byte> part) => key.IndexOf(part) >= 0;
}
