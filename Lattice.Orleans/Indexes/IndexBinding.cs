using Lattice.Client.Core.Applications;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Indexes;

/// <summary>Decides which index of the layout each declared index is, and proposes those that are new.</summary>
internal sealed class IndexBinding
{
    private readonly List<IndexLayout> _stored;
    private readonly Dictionary<StateIndex, string> _ids = [];

    /// <param name="stored">The indexes of the layout.</param>
    /// <param name="declared">The indexes of one storage of this silo.</param>
    /// <param name="states">The states that the layout has for that storage.</param>
    public IndexBinding(IEnumerable<IndexLayout> stored, StateIndex[] declared, IEnumerable<DeclaredState> states)
    {
        _stored = [.. stored];

        // An index that has kept its name comes first, so no other one with the same code takes its place.
        foreach (StateIndex index in declared)
        {
            TryFollow(index, known => known.Names.Contains(index.DeclaredName));
        }

        foreach (StateIndex index in declared.Where(index => !_ids.ContainsKey(index)))
        {
            if (!TryFollow(index, known => WasRenamed(known, index)) && index.LocalKinds.Length > 0)
            {
                Propose(index, [.. KindsOf(index).Union(KindsOfOtherSilos(index, states))]);
            }
        }
    }

    /// <summary>The indexes of the layout afterwards. Those that are unchanged are equal to the former ones.</summary>
    public IReadOnlyList<IndexLayout> Indexes => _stored;

    /// <summary>Returns null if the silo hosts none of the index's states, and no other silo has proposed it.</summary>
    public IndexLayout? Of(StateIndex index) => _ids.TryGetValue(index, out string? id) ? _stored.Find(known => known.Id == id) : null;

    private static string[] KindsOf(StateIndex index) => [.. index.LocalKinds.Select(kind => kind.ToString())];

    /// <summary>Stored states keep their unique values while no silo with their grain class runs.</summary>
    private static IEnumerable<string> KindsOfOtherSilos(StateIndex index, IEnumerable<DeclaredState> states) =>
        states
            .Where(state => index.Definition.IsUnique && state.Class == $"{index.Definition.State}")
            .Select(state => new StateSet(state.Name, GrainType.Create(state.Grain)).ToString())
            .Except(index.OtherKinds);

    /// <summary>Different functions often have the same version, such as "1". So only the same code shows a new name.</summary>
    private static bool WasRenamed(IndexLayout known, StateIndex index) =>
        known.Code == index.Definition.Code && known.Kinds.Intersect(KindsOf(index)).Any();

    private static bool CanMaintain(IndexLayout known, StateIndex index) =>
        known.Phase != IndexPhase.Dropped
        && known.Id.StartsWith(index.Folder, StringComparison.Ordinal)
        && (known.Function is null || known.Function == index.Definition.Function)
        && !known.Kinds.Intersect(index.OtherKinds).Any();

    private static string[] With(string[] known, string[] own) => own.Except(known).Any() ? [.. known.Union(own)] : known;

    private bool TryFollow(StateIndex index, Func<IndexLayout, bool> isSame)
    {
        int at = _stored.FindIndex(known => !_ids.ContainsValue(known.Id) && CanMaintain(known, index) && isSame(known));
        if (at < 0)
        {
            return false;
        }

        IndexLayout known = _stored[at];
        _ids[index] = known.Id;
        if (index.LocalKinds.Length > 0)
        {
            // The silo that has started last gives the index its name and code. Two versions would otherwise keep replacing them.
            bool isStarting = index.Layout is null;
            bool isRenamed = isStarting && known.Names[^1] != index.DeclaredName;
            _stored[at] = known with
            {
                Names = With(isRenamed ? [.. known.Names.Except([index.DeclaredName])] : known.Names, [index.DeclaredName]),
                Kinds = With(known.Kinds, KindsOf(index)),
                Function = index.Definition.Function,
                Code = isStarting ? index.Definition.Code : known.Code ?? index.Definition.Code,
            };
        }

        return true;
    }

    private void Propose(StateIndex index, string[] kinds)
    {
        string first = index.Folder + index.DeclaredName;
        string id = Enumerable
            .Range(1, _stored.Count + 1)
            .Select(number => number == 1 ? first : $"{first[..^1]}~{number}/")
            .First(candidate => !_stored.Exists(known => known.Id == candidate));
        _ids[index] = id;
        _stored.Add(
            new IndexLayout(id, [index.DeclaredName], index.Definition.Function, index.Definition.Code, kinds, IndexPhase.Proposed)
        );
    }
}
