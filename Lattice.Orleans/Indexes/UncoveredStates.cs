using Lattice.Orleans.Connections;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Indexes;

/// <summary>
/// Refuses states that one would expect in an index, but which it cannot cover. Lookups would miss them, and their unique values would
/// count as free.
/// </summary>
internal sealed class UncoveredStates(StateIndex[] indexes, SiloWarnings warnings)
{
    /// <summary>Looks at the states that the grain classes declare in a storage.</summary>
    /// <exception cref="OrleansConfigurationException">An index cannot cover one of them.</exception>
    public void CheckDeclared(string storage, IEnumerable<Type> grains)
    {
        IEnumerable<string> uncovered =
            from index in indexes
            from grain in grains
            from declared in StateKind.StatesOf(grain)
            where StateKind.StorageNamed(declared.Storage) == storage && declared.Type.IsAssignableTo(index.Definition.State)
            where declared.Type != index.Definition.State || grain.ContainsGenericParameters
            select Describe(index, $"{grain}", declared.Type);
        if (uncovered.FirstOrDefault() is { } reason)
        {
            throw new OrleansConfigurationException(reason);
        }
    }

    /// <summary>No class declares a state of <see cref="IPersistentStateFactory"/>. Its grain can still read and clear it.</summary>
    public void CheckRead(StateId id, Type state)
    {
        if (FindIndexWithout(id, state) is { } index)
        {
            warnings.Add($"{index.DeclaredName}{state}", Describe(index, $"the grain type {id.Grain.Type}", state));
        }
    }

    /// <exception cref="InvalidOperationException">An index cannot cover the state.</exception>
    public void CheckWrite(StateId id, Type state)
    {
        if (FindIndexWithout(id, state) is { } index)
        {
            throw new InvalidOperationException($"{Describe(index, $"the grain type {id.Grain.Type}", state)} Nothing was written.");
        }
    }

    private static string Describe(StateIndex index, string grain, Type state) =>
        $"The index {index} cannot cover the states of {grain}, which have the class {state.Name}. It covers only states that a grain "
        + $"class without type parameters declares as exactly {index.Definition.State.Name}, with [PersistentState] or Grain<T>. Declare "
        + "them in that way, or name another Lattice storage for them, without this index. On the same cluster, they keep their records.";

    private StateIndex? FindIndexWithout(StateId id, Type state)
    {
        foreach (StateIndex index in indexes)
        {
            if (state.IsAssignableTo(index.Definition.State) && !index.LocalKinds.Contains(new StateSet(id.Name, id.Grain.Type)))
            {
                return index;
            }
        }

        return null;
    }
}
