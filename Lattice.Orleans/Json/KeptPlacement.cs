namespace Lattice.Orleans.Json;

/// <summary>
/// Decides which objects of a written state get the kept members of those that were read. An object is recognized if it is the same one,
/// if it is the state itself, or if it is an unchanged copy in its place. A changed copy cannot be told from a new object.
/// </summary>
/// <param name="history">Says which members a later version needs.</param>
/// <param name="areEqual">Compares two objects by all that their class shows.</param>
/// <param name="isEmpty">Whether all members of an object have their initial values.</param>
internal sealed class KeptPlacement(IClassHistory history, Func<object, object, bool> areEqual, Func<StateObject, bool> isEmpty)
{
    private List<StateObject> _gone = [];
    private List<StateObject> _new = [];

    /// <summary>By path, the objects that keep other members than those with which they were read.</summary>
    public Dictionary<string, KeptMembers?> Placements { get; } = [];

    /// <exception cref="InvalidOperationException">
    /// The value of a newer member would be lost, or could only be placed by a guess.
    /// </exception>
    public void Place(StateObjects before, StateObjects now)
    {
        MatchSameObjects(before, now);
        MatchRoot(now.Path);
        if (_gone.Exists(gone => gone.Kept is not null))
        {
            MatchCopies();
            RequireNoChangedCopy();
        }
    }

    /// <summary>Equal objects have the same hash. It looks only at their numbers and texts.</summary>
    private static (ObjectShape, int) HashOf(StateObject next)
    {
        var hash = default(HashCode);
        foreach (JsonMember member in next.Shape.Members.Where(member => member.Field is not null))
        {
            object? value = member.GetValue(next.Owner);
            hash.Add(value is IConvertible or Guid ? value : null);
        }

        return (next.Shape, hash.ToHashCode());
    }

    private void MatchSameObjects(StateObjects before, StateObjects now)
    {
        Dictionary<object, StateObject> known = new(ReferenceEqualityComparer.Instance);
        foreach (StateObject former in before.Objects)
        {
            known[former.Owner] = former;
        }

        _new = [];
        foreach (StateObject present in now.Objects)
        {
            if (known.Remove(present.Owner, out StateObject? same))
            {
                Give(same, present);
            }
            else if (present.Kept is null)
            {
                _new.Add(present);
            }
        }

        _gone = [.. before.Objects.Where(former => known.ContainsKey(former.Owner))];
    }

    private void MatchRoot(string path)
    {
        StateObject? former = _gone.Find(gone => gone.Path == path);
        StateObject? root = _new.Find(next => next.Path == path);
        if (former is not null && former.Shape == root?.Shape)
        {
            RequireNoReset(former, root);
            Give(former, root);
            _gone.RemoveAll(gone => gone.Path == path);
            _new.RemoveAll(next => next.Path == path);
        }
    }

    /// <summary>An empty state in place of a filled one may be a reset, which the later version would apply to its member too.</summary>
    private void RequireNoReset(StateObject former, StateObject root)
    {
        if (
            ValuesOf(former).FirstOrDefault(name => FateOf(former.Shape, name) == MemberFate.Newer) is { } member
            && isEmpty(root)
            && !isEmpty(former)
        )
        {
            throw Refusal(
                former.Shape.Type,
                member,
                $"This write replaces the {former.Shape.Type.Name} by an empty one, "
                    + "so it is unknown whether that value is to be reset too. "
                    + "Nothing was written. Run the later version, call ClearStateAsync for a reset, or change the state in place."
            );
        }
    }

    private void MatchCopies()
    {
        ILookup<(ObjectShape, int), StateObject> candidates = _new.ToLookup(HashOf);
        List<(StateObject Former, StateObject Copy)> pairs = [];
        foreach (IGrouping<(ObjectShape, int), StateObject> similar in _gone.GroupBy(HashOf))
        {
            List<StateObject> gone = [.. similar];
            List<StateObject> copies = [.. candidates[similar.Key]];
            while (gone.Count > 0 && copies.Count > 0)
            {
                object first = gone[0].Owner;
                pairs.AddRange(Pair(Extract(gone, first), Extract(copies, first)));
            }
        }

        HashSet<StateObject> matched = new(ReferenceEqualityComparer.Instance);
        foreach (
            (StateObject former, StateObject copy) in pairs.GroupBy(pair => (pair.Copy.Shape, pair.Copy.Lists)).SelectMany(WithoutGuesses)
        )
        {
            Give(former, copy);
            matched.UnionWith([former, copy]);
        }

        _gone.RemoveAll(matched.Contains);
        _new.RemoveAll(matched.Contains);
    }

    /// <summary>
    /// A copy at another index may as well be the changed copy of the object that was there. That is ruled out only if the list has just
    /// lost items, or just got some, and has kept its order.
    /// </summary>
    private IEnumerable<(StateObject Former, StateObject Copy)> WithoutGuesses(
        IGrouping<(ObjectShape Shape, string? Lists), (StateObject Former, StateObject Copy)> pairs
    )
    {
        if (pairs.All(IsInPlace))
        {
            return pairs;
        }

        StateObject[] before = [.. _gone.Where(gone => gone.Shape == pairs.Key.Shape && ValuePath.Fits(gone.Path, pairs.Key.Lists!))];
        StateObject[] now = [.. _new.Where(next => (next.Shape, next.Lists) == pairs.Key)];
        var formerPaths = pairs.ToDictionary(pair => pair.Copy.Path, pair => pair.Former.Path);
        HashSet<string> kept = [.. formerPaths.Values];
        IEnumerable<string> inPresentOrder = now.Select(next => formerPaths.GetValueOrDefault(next.Path)).OfType<string>();
        bool hasSameOrder = inPresentOrder.SequenceEqual(before.Select(gone => gone.Path).Where(kept.Contains));
        return hasSameOrder && (kept.Count == before.Length || kept.Count == now.Length) ? pairs : pairs.Where(IsInPlace);

        static bool IsInPlace((StateObject Former, StateObject Copy) pair) => pair.Former.Path == pair.Copy.Path;
    }

    private List<StateObject> Extract(List<StateObject> objects, object like)
    {
        List<StateObject> equal = objects.FindAll(next => ReferenceEquals(next.Owner, like) || areEqual(like, next.Owner));
        HashSet<StateObject> extracted = new(equal, ReferenceEqualityComparer.Instance);
        objects.RemoveAll(extracted.Contains);
        return equal;
    }

    /// <summary>Pairs objects that all look the same to this version, as far as that needs no guess.</summary>
    private static List<(StateObject Former, StateObject Copy)> Pair(List<StateObject> gone, List<StateObject> copies)
    {
        var byPath = gone.DistinctBy(former => former.Path).ToDictionary(former => former.Path);
        bool hasNoneMoved = gone.Count == copies.Count && copies.TrueForAll(copy => byPath.ContainsKey(copy.Path));
        bool areAlike = gone.TrueForAll(former => KeptMembers.HaveSameValues(former.Kept, gone[0].Kept));
        List<(StateObject, StateObject)> pairs = [];
        List<StateObject> moved = [];
        foreach (StateObject copy in copies)
        {
            if ((areAlike || hasNoneMoved || copy.Lists is null) && byPath.Remove(copy.Path, out StateObject? former))
            {
                pairs.Add((former, copy));
            }
            else
            {
                moved.Add(copy);
            }
        }

        foreach (StateObject copy in moved.Where(copy => areAlike && copy.Lists is not null))
        {
            if (byPath.Values.FirstOrDefault(former => ValuePath.Fits(former.Path, copy.Lists!)) is { } former)
            {
                byPath.Remove(former.Path);
                pairs.Add((former, copy));
            }
        }

        return pairs;
    }

    /// <summary>
    /// An object that is gone was deleted, unless a new one of its class, or of one with the same base class, may have taken its place.
    /// </summary>
    private void RequireNoChangedCopy()
    {
        ILookup<object, ObjectShape> added = _new.Select(next => next.Shape).Distinct().ToLookup(object (shape) => shape.FamilyKeeps);
        foreach (StateObject gone in _gone)
        {
            IEnumerable<string> needed = ValuesOf(gone).Where(name => CopyNeeds(gone.Shape, name));
            if (needed.FirstOrDefault(name => added[gone.Shape.FamilyKeeps].Any(shape => CopyNeeds(shape, name))) is { } member)
            {
                throw Refusal(
                    gone.Shape.Type,
                    member,
                    $"This write no longer has that {gone.Shape.Type.Name}, but one that may be its copy, so it is unknown where the value "
                        + "belongs. Nothing was written. Run that version, or change the object in place."
                );
            }
        }
    }

    /// <summary>Returns the kept members of an object that have other values than their initial ones.</summary>
    private IEnumerable<string> ValuesOf(StateObject owner) =>
        from kept in owner.Kept?.Members ?? []
        let name = JsonText.NameOf(kept)
        where !history.Of(owner.Shape).IsInitial(name, kept.Value)
        select name;

    /// <summary>A version that has removed a member from a plain class builds its new objects without it on purpose.</summary>
    private bool CopyNeeds(ObjectShape shape, string member) =>
        FateOf(shape, member) is var fate && (fate == MemberFate.Newer || (fate == MemberFate.Removed && shape.IsChangedByCopies));

    private MemberFate FateOf(ObjectShape shape, string member) => history.Of(shape).FateOf(member);

    private static InvalidOperationException Refusal(Type type, string stored, string reason) =>
        new(
            $"Another version of the application has stored a value for {type}.{JsonMember.Declared(stored)}, which this version lacks. "
                + $"{reason} To give these values up, add this line: "
                + DeclaredChanges.Line(type, $".Removed(\"{JsonMember.Declared(stored)}\")")
        );

    private void Give(StateObject former, StateObject present)
    {
        if (!ReferenceEquals(former.Kept, present.Kept))
        {
            Placements[present.Path] = former.Kept;
        }
    }
}
