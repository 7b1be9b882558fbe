using System.Text.Json;

namespace Lattice.Orleans.Json;

/// <summary>What becomes of a stored value for which this version of the class has no member.</summary>
internal enum MemberFate
{
    /// <summary>No known version has the member. Its value is kept while its object can be recognized.</summary>
    Unknown,

    /// <summary>A later version has the member. Its value is kept, or the write fails.</summary>
    Newer,

    /// <summary>
    /// An earlier version has the member, and may return. Its value is kept while its object can be recognized, and no changed copy of a
    /// record or struct may lose it.
    /// </summary>
    Removed,

    /// <summary>No version needs the value.</summary>
    Dropped,
}

/// <summary>Knows the other versions of the application's classes.</summary>
internal interface IClassHistory
{
    /// <param name="shape">A class of the application.</param>
    /// <param name="former">The class that a conversion reads in its place; null if none does.</param>
    /// <exception cref="UndeclaredChangeException">The class does not fit its former versions.</exception>
    IMemberHistory Of(ObjectShape shape, ObjectShape? former = null);

    /// <summary>Returns all names that a member of an enum has had in any version.</summary>
    IReadOnlyList<string> NamesInEnum(Type type, string member);
}

/// <summary>Knows the members of all versions of one class.</summary>
internal interface IMemberHistory
{
    /// <summary>Returns all names that a member has had in any version, the latest first.</summary>
    IReadOnlyList<string> NamesOf(string member);

    /// <summary>Whether it is settled that a stored member is another one than the member which has its id now.</summary>
    bool AreDifferent(string stored, string id, string own);

    MemberFate FateOf(string stored);

    /// <summary>Whether the versions with that member would give it this value if none were stored.</summary>
    bool IsInitial(string stored, JsonElement value);
}
