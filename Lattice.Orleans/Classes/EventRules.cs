using Lattice.Orleans.Json;

namespace Lattice.Orleans.Classes;

/// <summary>
/// Finds the changes of a class with which Orleans' serializer would misread the events of its other versions. An event has only the ids
/// of its members, so no declaration can move or convert a value.
/// </summary>
/// <param name="own">The new version, from <see cref="EventClasses"/>.</param>
/// <param name="record">The former versions, with the declarations of the new one.</param>
/// <param name="names">Finds the types of former members.</param>
internal sealed class EventRules(OwnClass own, ClassRecord record, TypeNames names)
{
    private const string OtherClass =
        "To change the class freely, publish a new one with another name and [Alias]. Its subscribers have to take the former class too, "
        + "until its events are delivered.";

    // Orleans' serializer reads each of these types as any other of its row.
    private static readonly Type[][] Numbers =
    [
        [typeof(sbyte), typeof(short), typeof(int), typeof(long)],
        [typeof(byte), typeof(ushort), typeof(uint), typeof(ulong)],
        [typeof(float), typeof(double)],
    ];

    private Type Type => own.Event!;

    private RecordedMember[] Members => own.Version.Members;

    /// <summary>Returns one message for each kind of change, because one inserted parameter moves all later ones.</summary>
    public IEnumerable<string> CheckChanges()
    {
        RecordedMember[] former = [.. record.Versions.SelectMany(version => version.Members).Distinct()];
        RecordedMember[] displaced = Array.FindAll(former, member => FindSame(member) is null);
        string[] moved = [.. displaced.Where(HasMoved).Select(member => member.Name).Distinct()];
        NameChange[] replaced = [.. displaced.SelectMany(FindSuccessor).Distinct()];
        IEnumerable<string> places =
            moved is not [] ? [DescribeMoved(moved)]
            : replaced is not [] ? [DescribeReplaced(replaced)]
            : [];
        return places.Concat(former.Select(CheckType).OfType<string>().Distinct());
    }

    private static bool AreAlike(Type former, Type now) =>
        former == now || Array.Exists(Numbers, row => row.Contains(former) && row.Contains(now));

    private RecordedMember? FindSame(RecordedMember former) =>
        Array.Find(Members, member => member.Id == former.Id && record.AreOneMember(member.Name, former.Name));

    /// <summary>Two levels of a class can have members with one name, and several members of an enum can have one number.</summary>
    private bool AreDistinct(RecordedMember former, RecordedMember member) =>
        record.Versions.Any(version => Has(version, former) && Has(version, member));

    private bool Has(ClassVersion version, RecordedMember member) =>
        Array.Exists(version.Members, next => next.Id == member.Id && record.AreOneMember(next.Name, member.Name));

    private bool HasMoved(RecordedMember former) =>
        Array.Exists(Members, member => record.AreOneMember(member.Name, former.Name) && !AreDistinct(former, member));

    private NameChange[] FindSuccessor(RecordedMember former)
    {
        RecordedMember[] holders = Array.FindAll(Members, member => member.Id == former.Id);
        return holders is [] || Array.Exists(holders, holder => AreDistinct(former, holder))
            ? []
            : [new NameChange(former.Name, holders[0].Name)];
    }

    private string DescribeMoved(string[] moved)
    {
        string members = string.Join(", ", moved);
        return Type.IsEnum
            ? $"In the enum {own}, the number of {members} has changed. Events of streams store the numbers, so restore them, and give "
                + "new members new numbers."
            : $"In {own}, the [Id] or position of {members} has changed, or the base class, "
                + "or it has become a record or stopped being one. "
                + "Events of streams store only these numbers, "
                + $"so they would be misread. Restore them, and add new members at the end. {OtherClass}";
    }

    private string DescribeReplaced(NameChange[] replaced)
    {
        string members = string.Join(", ", replaced.Select(change => $"{change.Later} stands where {change.Former} was published"));
        string line = DeclaredChanges.Line(Type, string.Concat(replaced.Select(UndeclaredChangeException.Renamed)));
        string place = own.Version.IsOfClient ? "first deploy the silos with this line" : "add this line";
        return $"In {own}, {members}. If that is one member with a new name, {place}: {line} Otherwise give the new member a number "
            + "that was never used, or a position at the end. Events of streams store only these numbers, so Replaced cannot help them.";
    }

    private string? CheckType(RecordedMember former)
    {
        if (FindSame(former) is not { Type: { } now } member || Takes(now, former.Type!))
        {
            return null;
        }

        if (Type.IsEnum)
        {
            return $"The enum {own} was published as {former.Type!.InCode(names.Resolve)}. Restore that underlying type.";
        }

        string remedy = names.Resolve(former.Type!.Name!) is null
            ? "If a class in that type was renamed, give it an [Alias] with its former namespace and name. Otherwise add a new member."
            : "Restore the type, and add a new member at the end.";
        return $"The member {member.Name} of {own} was published as {former.Type.InCode(names.Resolve)}, and is a "
            + $"{now.InCode(names.Resolve)} now. Events of streams cannot be converted. {remedy} {OtherClass}";
    }

    /// <summary>
    /// A narrower type passes too: it may be that of a rollback to a version that has never published the class. A value that it cannot
    /// hold makes the event unreadable. Two names may stand for one type, if that has got an alias.
    /// </summary>
    private bool Takes(StoredType now, StoredType former) =>
        former.Name == now.Name
        || (names.Resolve(former.Name!) is { } before && names.Resolve(now.Name!) is { } after && AreAlike(before, after));
}
