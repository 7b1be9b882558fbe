using Lattice.Orleans.States;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Indexes;

/// <summary>Warns of grain classes whose states one would expect in an index, but which it leaves out.</summary>
internal static partial class UncoveredStates
{
    public static void Report(string storage, StateIndex[] indexes, IEnumerable<Type> grains, ILogger logger)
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
            LogUncovered(logger, index, grain, state.Name, index.Definition.State.Name);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The index {Index} leaves out the states of {Grain}, which have the class {State}. Lookups miss them, and their values "
            + "count as free. It covers only states that a grain class without type parameters declares as exactly {Indexed}"
    )]
    private static partial void LogUncovered(ILogger logger, StateIndex index, Type grain, string state, string indexed);
}
