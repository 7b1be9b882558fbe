using System.Text;
using System.Text.Json;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>
/// Keeps direct writes from making an index wrong. Only a silo can compute the entries of a state, so the index would miss it, and a unique
/// value could get a second owner. The delete of a state does no harm, because lookups check each entry against its state.
/// </summary>
internal static class IndexedStates
{
    /// <summary>Other keys than those of states and entries cost no request.</summary>
    public static bool NeedsCheck(Command command) =>
        !command.KeepsIndexes && command.Operations.Any(static write => WritesState(write) || ChangesEntry(write));

    /// <summary>Deletes a record for a sender that keeps the indexes right. Returns whether it existed.</summary>
    public static async Task<bool> DeleteUncheckedAsync(
        this ILatticeClient client,
        ReadOnlyMemory<byte> key,
        CancellationToken cancellation
    )
    {
        var delete = new Command([], [Operation.Delete(key)]) { KeepsIndexes = true };
        return (await client.ExecuteAsync(delete, cancellation).ConfigureAwait(false)).Records[0] is not null;
    }

    /// <summary>Refuses to write an indexed state. A changed entry makes its index incomplete, so that the silos check it.</summary>
    /// <exception cref="LatticeException">The command must not be sent.</exception>
    public static async Task CheckAsync(ILatticeClient client, Command command, CancellationToken cancellation)
    {
        try
        {
            await RequireNoIndexAsync(client, command, cancellation).ConfigureAwait(false);
            foreach (
                string? index in command
                    .Operations.Where(ChangesEntry)
                    .Select(write => IndexedRecords.Of(write.Key.ToArray()).Index)
                    .Distinct()
            )
            {
                await client
                    .DeleteUncheckedAsync(new IndexKeys(Encoding.UTF8.GetBytes(index!)).Progress, cancellation)
                    .ConfigureAwait(false);
            }
        }
        catch (LatticeTimeoutException e)
        {
            // The write has not begun, so its outcome is known.
            throw new LatticeUnavailableException(e.Message, e);
        }
    }

    private static async Task RequireNoIndexAsync(ILatticeClient client, Command command, CancellationToken cancellation)
    {
        IEnumerable<IndexedRecords> written = command.Operations.Where(WritesState).Select(write => IndexedRecords.Of(write.Key.ToArray()));
        foreach (IndexedRecords states in written.Distinct())
        {
            Layout layout = await ReadLayoutAsync(client, states.Service, cancellation).ConfigureAwait(false);
            if (
                Array.Find(layout.Indexes, index => index.Phase != IndexPhase.Dropped && Array.Exists(index.Kinds, states.AreOf)) is
                { } found
            )
            {
                throw new LatticeRequestException(
                    RefusalReason.IndexedState,
                    $"The key is that of a grain's state with the index '{found.Name}', which a direct write would make wrong. "
                        + "Nothing was written. Use 'lattice grains edit'."
                );
            }
        }
    }

    private static bool WritesState(Operation operation) =>
        operation.Kind is not (OperationKind.Get or OperationKind.Delete)
        && operation.Key.Span.IndexOf("/state/"u8) > 0
        && (ProviderRecords.KindOf(operation.Key.Span, value: []) == RecordKind.State || IsOfLongId(operation.Key.Span));

    private static bool IsOfLongId(ReadOnlySpan<byte> key) =>
        Encoding.Latin1.GetString(key).Split('/') is [_, Folders.States, { Length: RecordKey.HashLength }];

    private static bool ChangesEntry(Operation operation) =>
        operation.Kind != OperationKind.Get
        && operation.Key.Span.IndexOf("/entries/"u8) > 0
        && ProviderRecords.KindOf(operation.Key.Span, value: []) == RecordKind.IndexEntry;

    /// <summary>Any program may use keys of this form, and then has no layout.</summary>
    private static async Task<Layout> ReadLayoutAsync(ILatticeClient client, string service, CancellationToken cancellation)
    {
        try
        {
            return await new LayoutRecords(client, service).ReadAsync(cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is InvalidDataException or NotSupportedException or JsonException)
        {
            return Layout.None;
        }
        catch (LatticeAccessException e) when (e.Refusal == AccessRefusal.OutsideGrant)
        {
            throw new LatticeAccessException(
                e.Refusal,
                $"The key may be that of a grain's state with an index. To check that, the token has to read '{service}/{Folders.Layout}'. "
                    + "Nothing was written.",
                e
            );
        }
    }
}
