using System.Runtime.CompilerServices;

namespace Lattice.Orleans.Json;

/// <summary>
/// Sorts the objects that are read or written by their state. Mostly there is one, but Orleans' own data may contain several: a committed
/// and a prepared one, or the events of a log.
/// </summary>
/// <param name="state">The declared type of the states.</param>
internal sealed class StateScopes(Type state)
{
    private readonly Type _state = Nullable.GetUnderlyingType(state) ?? state;
    private List<StateObject>? _present;

    public List<StateObjects> All { get; } = [];

    /// <summary>Returns true if a state begins here. <see cref="End"/> has to follow its value.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryBegin(Position position)
    {
        if (_present is not null || position.Type != _state)
        {
            return false;
        }

        _present = [];
        return true;
    }

    public void Add(StateObject next) => _present?.Add(next);

    /// <summary>Returns the state.</summary>
    public object? End(object? root, string path)
    {
        All.Add(new StateObjects(root, path, _present!));
        _present = null;
        return root;
    }
}
