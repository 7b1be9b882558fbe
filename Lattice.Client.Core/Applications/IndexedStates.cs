using System.Text.Json;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>
/// Keeps direct writes from states that have an index. Only a silo can compute their entries, so the index would miss the state, and a
/// unique value could get a second owner. A delete does no harm, because lookups check each entry against its state.
/// </summary>
internal static class IndexedStates
{
    /// <summary>Other keys than those of states cost no request.</summary>
    public static bool NeedsCheck(Command command) => !command.KeepsIndexes && command.Operations.Any(WritesState);

    /// <exception cref="LatticeException">The command would make an index wrong, or that could not be checked.</exception>
    public static async Task RequireNoIndexAsync(ILatticeClient client, Command command, CancellationToken cancellation)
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
        && ProviderRecords.KindOf(operation.Key.Span, value: []) == RecordKind.State;

    /// <summary>Any program may use keys of this form, and then has no layout, or no right to read one.</summary>
    private static async Task<Layout> ReadLayoutAsync(ILatticeClient client, string service, CancellationToken cancellation)
    {
        try
        {
            return await new LayoutRecords(client, service).ReadAsync(cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is InvalidDataException or NotSupportedException or JsonException or LatticeAccessException)
        {
            return Layout.None;
        }
        catch (LatticeTimeoutException e)
        {
            // The write has not begun, so its outcome is known.
            throw new LatticeUnavailableException(e.Message, e);
        }
    }
}
