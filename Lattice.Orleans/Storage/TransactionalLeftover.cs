using System.Text;
using Lattice.Client;
using Lattice.Orleans.Connections;
using Lattice.Orleans.States;
using Lattice.Protocol.Applications;
using Orleans.Transactions;

namespace Lattice.Orleans.Storage;

/// <summary>
/// Without a transactional storage, Orleans asks the grain storage of the same name for a transactional state. If the application has
/// removed Lattice's transactional storage, the states in it would appear empty.
/// </summary>
internal static class TransactionalLeftover
{
    /// <summary>Whether Orleans uses this type to keep a transactional state in a grain storage.</summary>
    public static bool IsPossibleFor(Type state) =>
        state.IsGenericType && state.GetGenericTypeDefinition() == typeof(TransactionalStateRecord<>);

    /// <exception cref="InvalidOperationException">The transactional storage has the state.</exception>
    public static async Task RequireNoneAsync(StateRecords states, StateId id, string storage, CancellationToken cancellation)
    {
        byte[] prefix = GrainKeys.PrefixOfSlot(RecordKey.Prefix(states.Service, Folders.Transactions), id.Grain, id.Name);
        if (await HasStoredAsync(states, prefix, cancellation).ConfigureAwait(false))
        {
            throw new InvalidOperationException(
                $"The transactional state '{id.Name}' of the grain {id.Grain} is in Lattice's transactional storage, and would be empty or "
                    + $"outdated in the grain storage '{storage}'. Nothing was changed. Call AddLatticeTransactionalStateStorage with that "
                    + $"name again. To give the state up, delete the records with the prefix '{Encoding.UTF8.GetString(prefix)}'."
            );
        }
    }

    private static async Task<bool> HasStoredAsync(StateRecords states, byte[] prefix, CancellationToken cancellation)
    {
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        try
        {
            // An empty header: loaded, but never stored.
            byte[] header = GrainKeys.HeaderOfTransactionalState(prefix);
            return await lattice.GetAsync(header, cancellation: cancellation).ConfigureAwait(false) is { Value.IsEmpty: false };
        }
        catch (LatticeAccessException)
        {
            // The token has a grant only for the grain states, so it has stored nothing there.
            return false;
        }
    }
}
