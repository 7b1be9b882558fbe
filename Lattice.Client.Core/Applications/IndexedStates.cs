using System.Text.Json;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>
/// Keeps direct writes from states that have an index. Only a silo can compute their entries, so the index would miss the state, and a
/// unique value could get a second owner. A delete does no harm, because lookups check each entry against its state.
/// </summary>
internal static class IndexedStates
{
    /// <summary>Runs a command of an application. The providers call <see cref="ILatticeClient.ExecuteAsync"/> themselves.</summary>
    /// <exception cref="InvalidOperationException">It would make an index wrong.</exception>
    public static Task<CommandResult> ExecuteDirectAsync(this ILatticeClient client, Command command, CancellationToken cancellation)
    {
        return command.Operations.Any(WritesState) ? CheckAndExecuteAsync() : client.ExecuteAsync(command, cancellation);

        async Task<CommandResult> CheckAndExecuteAsync() =>
            await FindRefusalAsync(client, command.Operations, cancellation).ConfigureAwait(false) is { } refusal
                ? throw new InvalidOperationException(refusal)
                : await client.ExecuteAsync(command, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns why the operations must not run; null if they may. Other keys than those of states cost no request.</summary>
    public static async ValueTask<string?> FindRefusalAsync(
        ILatticeClient client,
        IEnumerable<Operation> operations,
        CancellationToken cancellation
    )
    {
        IEnumerable<IndexedRecords> written = operations.Where(WritesState).Select(operation => IndexedRecords.Of(operation.Key.ToArray()));
        foreach (IndexedRecords states in written.Distinct())
        {
            Layout layout = await ReadLayoutAsync(client, states.Service, cancellation).ConfigureAwait(false);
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
    }
}
