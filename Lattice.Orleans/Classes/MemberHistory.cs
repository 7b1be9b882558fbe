using System.Collections.Concurrent;
using System.Text.Json;
using Lattice.Orleans.Json;

namespace Lattice.Orleans.Classes;

/// <summary>The members of all versions of a class, as one of these versions sees them.</summary>
/// <param name="record">The versions.</param>
/// <param name="own">The index of this silo's version.</param>
/// <param name="changes">What that version declares.</param>
/// <param name="today">The present day.</param>
internal sealed class MemberHistory(ClassRecord record, int own, ClassChanges changes, DateOnly today) : IMemberHistory
{
    /// <summary>For so long after a version has last run, a rollback to it finds the values of its members.</summary>
    public const int DaysForRollback = 30;

    // Stored names are data, so any number of them may occur.
    private const int MaxCachedNames = 1000;

    private readonly ConcurrentDictionary<string, IReadOnlyList<string>> _names = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, MemberFate> _fates = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<(string, string, string), bool> _differences = new();

    public IReadOnlyList<string> NamesOf(string member) => Cached(_names, member, record.NamesOf);

    public bool AreDifferent(string stored, string id, string own) =>
        Cached(_differences, (stored, id, own), _ => record.Had(stored, id) || record.AreDeclaredDifferent(stored, own));

    public MemberFate FateOf(string stored) => Cached(_fates, stored, FindFate);

    public bool IsInitial(string stored, JsonElement value)
    {
        string hash = InitialValues.HashOf(value);
        return record.Versions.Select(version => Find(version, stored)).All(member => member is null || member.Initial == hash);
    }

    private static TValue Cached<TKey, TValue>(ConcurrentDictionary<TKey, TValue> cache, TKey key, Func<TKey, TValue> find)
        where TKey : notnull =>
        cache.TryGetValue(key, out TValue? known) ? known
        : cache.Count < MaxCachedNames ? cache.GetOrAdd(key, find)
        : find(key);

    /// <summary>A getter and the private field that it shows have similar names.</summary>
    private RecordedMember? Find(ClassVersion version, string stored) =>
        Array.Find(version.Members, member => member.Name == JsonMember.Declared(stored))
        ?? Array.Find(version.Members, member => NamesOf(stored).Any(name => JsonMember.AreSimilar(name, member.Name)));

    private MemberFate FindFate(string stored)
    {
        if (changes.Removed.Exists(removed => record.AreOneMember(removed, stored)))
        {
            return MemberFate.Dropped;
        }

        if (Array.TrueForAll(record.Versions, version => Find(version, stored) is null))
        {
            return MemberFate.Unknown;
        }

        (int Index, ClassVersion Version)[] storing =
        [
            .. record.Versions.Index().Where(next => Find(next.Item, stored) is { IsComputed: false }),
        ];
        if (Array.Exists(storing, next => next.Index > own))
        {
            return MemberFate.Newer;
        }

        if (!Array.Exists(storing, next => next.Version.UsedOn.AddDays(DaysForRollback) >= today))
        {
            return MemberFate.Dropped;
        }

        return MayHaveBranchedBefore(storing[0].Index) ? MemberFate.Newer : MemberFate.Removed;
    }

    /// <summary>
    /// A fix of an earlier version comes later in the layout, but has never had the members in between. That is possible unless this
    /// version has a member that another one has brought since then.
    /// </summary>
    private bool MayHaveBranchedBefore(int version) =>
        version > 0
        && record
            .Versions[own]
            .Members.Select(member => Array.FindIndex(record.Versions, next => Find(next, member.Name) is not null))
            .All(first => first < version || first == own);
}
