using Lattice.Orleans.Json;

namespace Lattice.Orleans.Classes;

/// <summary>Finds what a new version of a class has to declare, so that no stored value is lost or given to another member.</summary>
/// <param name="own">The new version.</param>
/// <param name="record">The former versions, with the declarations of the new one.</param>
/// <param name="classes">The classes of this silo.</param>
/// <param name="types">Compares types.</param>
internal sealed class MemberRules(OwnClass own, ClassRecord record, OwnClasses classes, TypeRules types)
{
    private Type Type => own.Shape!.Type;

    /// <summary>Returns what is wrong with the declarations themselves.</summary>
    public IEnumerable<string> CheckDeclarations()
    {
        foreach (NameChange change in own.Changes.Renamed)
        {
            int members = StoredOf(own.Version).Count(member => record.AreOneMember(member.Name, change.Later));
            if (members > 1)
            {
                yield return NameInUse(change);
            }
            else if (!HasEndOf(change) && !IsRemoved(change.Later))
            {
                yield return $"The class {own} has no stored member {change.Later}. Correct its call of Renamed.";
            }
        }

        foreach (string name in own.Changes.Removed.Where(name => Find(own.Version, name) is not null))
        {
            yield return $"The class {own} stores the member {name}. Delete its call of Removed.";
        }

        if (
            own.Shape?.Type.BaseType is { } above
            && classes.Shapes.Changes.Of(above).OfWhole(generation: 0) is not null
            && own.Changes.OfWhole(generation: 0) is null
        )
        {
            yield return $"The conversion of {above} does not apply to its derived class {own}. Add one for it: "
                + DeclaredChanges.Line(Type, ".ConvertFrom((FormerClass former) => ...)");
        }

        // Earlier conversions concern the members of a former class.
        foreach (Conversion step in own.Changes.Conversions.AsEnumerable().Reverse().TakeWhile(step => step.Member is not null))
        {
            if (Find(own.Version, step.Member!) is null && !IsRemoved(step.Member!))
            {
                yield return $"The class {own} has no stored member {step.Member}. Correct its call of Convert.";
            }
        }

        foreach ((string name, Position position) in own.Positions)
        {
            if (
                own.Changes.Conversions.FindLast(step => step.Member is null || step.Member == name) is { Member: not null } last
                && !last.Result.IsAssignableTo(position.Declared)
            )
            {
                yield return $"The last conversion of {own}.{name} has to return a {TypeNames.InCode(position.Declared)}.";
            }
        }
    }

    /// <summary>Returns a message with the line to add for each change that needs one.</summary>
    public IEnumerable<string> CheckChanges()
    {
        if (!Array.TrueForAll(record.Versions, HasConversionsOf))
        {
            return
            [
                $"Stored objects of the class {own} may have passed a conversion that this version lacks. Keep all its calls of "
                    + "Convert and ConvertFrom, and add new ones after them.",
            ];
        }

        if (own.Shape?.Type.IsEnum == true)
        {
            return CheckNumbers();
        }

        return [.. CheckReusedNames(), .. record.Versions.GroupBy(version => version.Generation).SelectMany(CheckGeneration).Distinct()];
    }

    private static IEnumerable<RecordedMember> StoredOf(ClassVersion version) => version.Members.Where(member => !member.IsComputed);

    private static bool HaveElementsMoved(RecordedMember former, RecordedMember member)
    {
        string[] before = former.Elements?.Split(", ") ?? [];
        string[] now = member.Elements?.Split(", ") ?? [];
        return now.Index().Any(next => next.Item != "" && before.Contains(next.Item) && before.ElementAtOrDefault(next.Index) != next.Item);
    }

    /// <summary>A fix of an earlier version returns to its type, as a rollback does. A read of a value that it cannot hold fails.</summary>
    private bool IsFormerType(RecordedMember member) =>
        record.Versions.Any(version => version.Generation == own.Version.Generation && Find(version, member.Name)?.Type == member.Type);

    private bool HasConversionsOf(ClassVersion former) =>
        former.Generation <= own.Version.Generation
        && former.Conversions.Zip(own.Version.Conversions, record.AreOneMember).All(isSame => isSame);

    /// <summary>Returns the members that have last had each number of an enum.</summary>
    private RecordedMember[] FindLastHolders() =>
        [
            .. record
                .Versions.SelectMany(version => version.Members.GroupBy(member => member.Id))
                .GroupBy(holders => holders.Key)
                .SelectMany(ofNumber => ofNumber.Last()),
        ];

    private string NameInUse(NameChange change) =>
        $"In the class {own}, the member {change.Former} was renamed to {change.Later}, and another member has one of these names now. "
        + "Stored values could belong to either. Give that one a name that the class has never had, or a stored name with [JsonProperty].";

    private IEnumerable<string> CheckReusedNames() =>
        record
            .Renamed.Except(own.Changes.Renamed)
            .Where(change => StoredOf(own.Version).Count(member => record.AreOneMember(member.Name, change.Later)) > 1)
            .Select(NameInUse);

    private RecordedMember? Find(ClassVersion version, string name) =>
        StoredOf(version).FirstOrDefault(member => member.Name == name)
        ?? StoredOf(version).FirstOrDefault(member => record.AreOneMember(member.Name, name));

    /// <summary>Whether the class has the latest name that its own declarations give a member.</summary>
    private bool HasEndOf(NameChange change) =>
        own.Changes.Renamed.Exists(next =>
            record.AreOneMember(next.Later, change.Later)
            && StoredOf(own.Version).Any(member => JsonMember.AreSimilar(member.Name, next.Later))
        );

    private bool IsRemoved(string name) => own.Changes.Removed.Exists(removed => record.AreOneMember(removed, name));

    private bool IsReplaced(string name) => Array.Exists(record.Replaced, change => record.AreOneMember(change.Former, name));

    /// <summary>A conversion of the whole object reads the stored ones as a class of its own.</summary>
    private IEnumerable<string> CheckGeneration(IGrouping<int, ClassVersion> versions)
    {
        OwnClass? reader = own.Changes.OfWhole(versions.Key) is { } whole ? classes.Of(whole.Former) : own;
        if (reader is null)
        {
            return [$"The class of a conversion to {own} cannot be read. Add [GenerateSerializer] to it."];
        }

        List<NameChange> moved = [.. FindMovedIds(versions, reader), .. FindPossibleRenames(versions.Last(), reader)];
        IEnumerable<string> misfits = versions
            .SelectMany(StoredOf)
            .Select(former => CheckType(former, reader, versions.Key))
            .OfType<string>();
        return moved is [] ? misfits : misfits.Prepend(UndeclaredChangeException.Describe(Type, moved, HasMoved));

        bool HasMoved(string name) => Find(versions.Last(), name) is not null && Find(reader.Version, name) is not null;
    }

    /// <summary>Each holder of an id was compared with the one before it, so only the last one counts.</summary>
    private IEnumerable<NameChange> FindMovedIds(IEnumerable<ClassVersion> versions, OwnClass reader) =>
        from member in StoredOf(reader.Version)
        where member.Id is not null && !record.Had(member.Name, member.Id)
        let holder = versions.SelectMany(StoredOf).LastOrDefault(former => former.Id == member.Id)
        where holder is not null && !record.AreOneMember(holder.Name, member.Name) && !record.AreDeclaredDifferent(holder.Name, member.Name)
        select new NameChange(holder.Name, member.Name);

    /// <summary>A member without an id has only its type to show that it was renamed.</summary>
    private IEnumerable<NameChange> FindPossibleRenames(ClassVersion last, OwnClass reader)
    {
        List<RecordedMember> added =
        [
            .. StoredOf(reader.Version).Where(member => Array.TrueForAll(record.Versions, version => Find(version, member.Name) is null)),
        ];
        foreach (RecordedMember gone in StoredOf(last).Where(former => former.Id is null && Find(reader.Version, former.Name) is null))
        {
            if (!IsRemoved(gone.Name) && !IsReplaced(gone.Name) && added.Find(member => member.Type == gone.Type) is { } candidate)
            {
                added.Remove(candidate);
                yield return new NameChange(gone.Name, candidate.Name);
            }
        }
    }

    private string? CheckType(RecordedMember former, OwnClass reader, int generation)
    {
        if (Find(reader.Version, former.Name) is not { } member)
        {
            return null;
        }

        Conversion[] steps = own.Changes.OfMember(generation, name => record.AreOneMember(name, member.Name));
        Position position = steps is [var first, ..] ? new Position(first.Former) : reader.Positions[member.Name];
        if ((steps is [] && reader == own && IsFormerType(member)) || types.Takes(former.Type!, position))
        {
            return steps is [] && HaveElementsMoved(former, member)
                ? $"The tuple {member.Name} of {own} was stored as ({former.Elements}), and is ({member.Elements}) now. Its elements are "
                    + "stored by position, so restore their order, or add a conversion: "
                    + DeclaredChanges.Line(Type, $".Convert(\"{member.Name}\", ({TypeNames.InCode(position.Declared)} value) => ...)")
                : null;
        }

        if (TypeRules.IsGrain(position) && former.Type!.Kind == TypeKind.Value)
        {
            return $"The member {member.Name} of {own} has stored references to grains with the interface {former.Type.Name}. If "
                + $"{position.Type} is that interface, give it [Alias(\"{former.Type.Name}\")]. Otherwise add another member.";
        }

        string now = TypeNames.InCode(position.Declared);
        string stored = former.Type!.InCode(classes.Shapes.Names.Resolve);
        if (own.Shape is null)
        {
            return $"The states {own} were stored as {stored}, which a {now} cannot take. Give them another name to begin anew, or "
                + $"convert them: {DeclaredChanges.Line(position.Type, $".ConvertFrom(({stored} former) => ...)")}";
        }

        string remedy =
            steps is [] && reader == own
                ? $"Add a conversion: {DeclaredChanges.Line(Type, $".Convert(\"{member.Name}\", ({stored} value) => ...)")}"
                : "Let the conversion take the stored type.";
        return $"The member {member.Name} of {own} was stored as {stored}, and a {now} cannot take all such values. {remedy}";
    }

    /// <summary>The values of an enum are stored as numbers.</summary>
    private IEnumerable<string> CheckNumbers()
    {
        RecordedMember[] former = FindLastHolders();
        foreach (RecordedMember member in former.Where(member => !IsRemoved(member.Name)))
        {
            RecordedMember[] holders = Array.FindAll(own.Version.Members, present => present.Id == member.Id);
            if (Find(own.Version, member.Name) is { } moved && moved.Id != member.Id)
            {
                // The line names both numbers, so that it does not permit a later move.
                var move = new NameChange($"{member.Name} = {member.Id}", $"{moved.Name} = {moved.Id}");
                if (!record.Replaced.Contains(move))
                {
                    yield return $"In the enum {own}, {member.Name} had the number {member.Id}, and has {moved.Id} now. States store the "
                        + $"numbers, so write '{moved.Name} = {member.Id}', and give new members new numbers. If no state has that value, "
                        + $"add this line instead: {DeclaredChanges.Line(Type, $".Replaced(\"{move.Former}\", by: \"{move.Later}\")")}";
                }
            }
            else if (holders is [var holder, ..] && !Array.Exists(holders, present => WasHolder(present, member, former)))
            {
                yield return UndeclaredChangeException.Describe(Type, [new NameChange(member.Name, holder.Name)], hasMoved: _ => false);
            }
        }
    }

    private bool WasHolder(RecordedMember present, RecordedMember of, RecordedMember[] former) =>
        record.AreDeclaredDifferent(present.Name, of.Name)
        || Array.Exists(former, member => member.Id == of.Id && record.AreOneMember(member.Name, present.Name));
}
