using System.Collections.Concurrent;
using Lattice.Orleans.Json;

namespace Lattice.Orleans.Classes;

/// <summary>A <see cref="ClassLayout"/> as this silo sees it on one day. It never changes.</summary>
internal sealed class KnownClasses(ClassLayout layout, OwnClasses own, ExactJson json, DateOnly today) : IClassHistory
{
    private readonly ConcurrentDictionary<(ObjectShape, ObjectShape?), IMemberHistory> _members = new();
    private readonly ConcurrentDictionary<OwnClass, ClassRecord> _enums = new();

    public DateOnly Today => today;

    public IMemberHistory Of(ObjectShape shape, ObjectShape? former = null) =>
        _members.TryGetValue((shape, former), out IMemberHistory? known) ? known : _members[(shape, former)] = Create(shape, former);

    public IReadOnlyList<string> NamesInEnum(Type type, string member) =>
        own.Of(type) is { } present ? _enums.GetOrAdd(present, RequireFitting).NamesOf(member) : [member];

    /// <summary>Returns the history of a class, with this silo's version.</summary>
    /// <exception cref="UndeclaredChangeException">That does not fit the former ones.</exception>
    public ClassRecord RequireFitting(OwnClass present)
    {
        var merge = new ClassMerge(layout, own, json, today);
        return merge.TryAdd(present) is [_, ..] conflicts
            ? throw new UndeclaredChangeException(string.Join(' ', conflicts))
            : merge.Find(present)!;
    }

    private MemberHistory Create(ObjectShape shape, ObjectShape? former)
    {
        if (own.Of(shape.Type) is not { } present)
        {
            return new MemberHistory(new ClassRecord([], [], [], []).With(shape.Changes), own: -1, shape.Changes, today);
        }

        ClassRecord record = RequireFitting(present);
        int version = Array.FindIndex(record.Versions, present.Version.IsSameAs);
        return new MemberHistory(former is null ? record : record.With(former.Changes), version, shape.Changes, today);
    }
}
