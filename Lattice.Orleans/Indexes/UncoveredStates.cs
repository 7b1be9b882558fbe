using Lattice.Orleans.Connections;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Indexes;

/// <summary>Warns of states that one would expect in an index, but which it leaves out.</summary>
internal sealed class UncoveredStates(StateIndex[] indexes, SiloWarnings warnings)
{
    /// <summary>Looks at the states that the grain classes declare in a storage.</summary>
    public void CheckDeclared(string storage, IEnumerable<Type> grains)
    {
        foreach (
            (StateIndex index, Type grain, Type state) in from index in indexes
            from grain in grains
            from declared in StateKind.StatesOf(grain)
            where StateKind.StorageNamed(declared.Storage) == storage && declared.Type.IsAssignableTo(index.Definition.State)
            where declared.Type != index.Definition.State || grain.ContainsGenericParameters
            select (index, grain, declared.Type)
        )
        {
            Warn(index, $"{grain}", state);
        }
    }

    /// <summary>Looks at a state that a grain reads. Only this shows those of <see cref="IPersistentStateFactory"/>.</summary>
    public void CheckRead(StateId id, Type state)
    {
        foreach (StateIndex index in indexes)
        {
            if (state.IsAssignableTo(index.Definition.State) && !index.LocalKinds.Contains(new StateSet(id.Name, id.Grain.Type)))
            {
                Warn(index, $"the grain type {id.Grain.Type}", state);
            }
        }
    }

    private void Warn(StateIndex index, string grain, Type state) =>
        warnings.Add(
            $"{index.DeclaredName}{state}",
            $"The index {index} leaves out the states of {grain}, which have the class {state.Name}. Lookups miss them, and their values "
                + "count as free. It covers only states that a grain class without type parameters declares as exactly "
                + index.Definition.State.Name
        );
}
