using Lattice.Orleans.Json;

namespace Lattice.Orleans.Classes;

/// <summary>Adds the classes of this silo to a stored <see cref="ClassLayout"/>, as far as they fit their former versions.</summary>
internal sealed class ClassMerge
{
    // The members of a forgotten version count as unknown, so their values are still kept.
    private const int MaxVersions = 50;

    private readonly OwnClasses _own;
    private readonly ExactJson _json;
    private readonly DateOnly _today;
    private readonly List<ClassRecord> _records;
    private readonly Dictionary<string, int> _byName = new(StringComparer.Ordinal);

    public ClassMerge(ClassLayout stored, OwnClasses own, ExactJson json, DateOnly today)
    {
        (_own, _json, _today, _records) = (own, json, today, [.. stored.Classes]);
        foreach ((int index, ClassRecord record) in _records.Index())
        {
            Array.ForEach(record.Names, name => _byName[name] = index);
        }

        // A class may have got an alias, or another one.
        foreach ((string name, int index) in _byName.ToArray())
        {
            if (Resolve(name) is { } present)
            {
                _byName.TryAdd(present.Name, index);
            }
        }
    }

    /// <summary>Whether the result has versions or declarations that the stored layout lacks.</summary>
    public bool HasAdded { get; private set; }

    /// <summary>Whether the result has a later <see cref="ClassVersion.UsedOn"/> for a version.</summary>
    public bool HasRenewed { get; private set; }

    public ClassLayout Result => ClassLayout.None with { Classes = [.. _records] };

    /// <summary>Returns the classes of the layout that this process has too.</summary>
    public IEnumerable<OwnClass> FindOwnClasses() => _records.SelectMany(record => record.Names).Select(Resolve).OfType<OwnClass>();

    public ClassRecord? Find(OwnClass own) => _byName.TryGetValue(own.Name, out int index) ? _records[index] : null;

    /// <summary>Adds a class, and returns nothing; or returns what the application has to declare first.</summary>
    /// <param name="own">The class.</param>
    /// <param name="isInUse">Whether this silo has already stored it. A restore can take it out of the layout.</param>
    public string[] TryAdd(OwnClass own, bool isInUse = false)
    {
        ClassRecord? stored = Find(own);
        ClassRecord record = (stored ?? new ClassRecord([own.Name], [], [], [])).With(own.Changes);
        int known = Array.FindIndex(record.Versions, own.Version.IsSameAs);
        string[] conflicts = isInUse ? [] : [.. Check(own, record, isKnown: known >= 0)];
        if (conflicts is not [])
        {
            return conflicts;
        }

        HasAdded |= known < 0 || !ReferenceEquals(record, stored);
        Store(own, known < 0 ? WithVersion(record, own) : Renew(record, known, own));
        return [];
    }

    private IEnumerable<string> Check(OwnClass own, ClassRecord record, bool isKnown)
    {
        if (own.Event is not null)
        {
            // Also a known version: a restore may have added others since.
            return new EventRules(own, record, _own.Shapes.Names).CheckChanges();
        }

        var rules = new MemberRules(own, record, _own, new TypeRules(_own, Continue));
        return [.. rules.CheckDeclarations(), .. isKnown ? [] : rules.CheckChanges()];
    }

    private OwnClass? Resolve(string name)
    {
        if (name.Contains('/'))
        {
            return _own.Events.Resolve(name);
        }

        return _own.Shapes.Names.Resolve(name) is { } type ? _own.Of(type) : null;
    }

    private ClassRecord WithVersion(ClassRecord record, OwnClass own) =>
        record with
        {
            Versions = [.. record.Versions.TakeLast(MaxVersions - 1), InitialValues.AddTo(own, _json) with { UsedOn = _today }],
        };

    private ClassRecord Renew(ClassRecord record, int version, OwnClass own)
    {
        ClassVersion stored = record.Versions[version];
        ClassVersion renewed = stored with
        {
            UsedOn = stored.UsedOn > _today ? stored.UsedOn : _today,
            IsOfClient = stored.IsOfClient && own.Version.IsOfClient,
        };
        if (renewed == stored)
        {
            return record;
        }

        HasRenewed = true;
        ClassVersion[] versions = [.. record.Versions];
        versions[version] = renewed;
        return record with { Versions = versions };
    }

    private void Store(OwnClass own, ClassRecord record)
    {
        record = record.Names.Contains(own.Name) ? record : record with { Names = [.. record.Names, own.Name] };
        if (_byName.TryAdd(own.Name, _records.Count))
        {
            _records.Add(record);
        }
        else
        {
            _records[_byName[own.Name]] = record;
        }
    }

    /// <summary>
    /// Lets a class continue the history of the one that stood in its place. A class without any of that one's members is another one.
    /// </summary>
    private bool Continue(string former, OwnClass present)
    {
        if (!_byName.TryGetValue(former, out int index) || _byName.GetValueOrDefault(present.Name, -1) == index)
        {
            return true;
        }

        ClassRecord record = _records[index].With(present.Changes);
        RecordedMember[] members = record.Versions[^1].Members;
        bool resembles =
            members is []
            || present.Changes.OfWhole(generation: 0) is not null
            || Array.Exists(members, member =>
                Array.Exists(present.Version.Members, own =>
                    record.AreOneMember(own.Name, member.Name) || (own.Id is not null && (own.Id, own.Type) == (member.Id, member.Type))
                )
            );
        return resembles && _byName.TryAdd(present.Name, index);
    }
}
