using System.Text.Json;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>
/// Keeps direct writes from states that have an index. Only a silo can compute their entries, so the index would miss the state, and a
/// unique value could get a second owner. A delete does no harm, because lookups check each entry against its state.
/// </summary>
internal static class IndexedStates
{
    /// <summary>Returns why the operations must not run; null if they may. Other keys than those of states cost no request.</summary>
    public static async ValueTask<string?> FindRefusalAsync(
        ILatticeClient client,
        IEnumerable<Operation> operations,
        CancellationToken cancellation
    )
    {
        IEnumerable<IndexedRecords> written =
            from operation in operations
            where operation.Kind is not (OperationKind.Get or OperationKind.Delete)
            where operation.Key.Span.IndexOf("/state/"u8) > 0 && ProviderRecords.KindOf(operation.Key.Span, value: []) == RecordKind.State
            select IndexedRecords.Of(operation.Key.ToArray());
        foreach (IndexedRecords states in written.Distinct())
        {
            Layout layout = await ReadLayoutAsync(client, states.Service, cancellation);
            if (
                Array.Find(layout.Indexes, index => index.Phase != IndexPhase.Dropped && Array.Exists(index.Kinds, states.AreOf)) is
                { } found
            )
            {
                return $"The key is that of a grain's state with the index '{found.Name}', which a direct write would make wrong. "
                    + "Nothing was written. Use 'lattice grains edit'.";
            }
        }

        return null;
    }

    /// <summary>Any program may use keys of this form, and then has no layout, or no right to read one.</summary>
    private static async Task<Layout> ReadLayoutAsync(ILatticeClient client, string service, CancellationToken cancellation)
    {
        try
        {
            return await new LayoutRecords(client, service).ReadAsync(cancellation);
        }
        catch (Exception e) when (e is InvalidDataException or NotSupportedException or JsonException or LatticeAccessException)
        {
            return Layout.None;
        }
    }
}
