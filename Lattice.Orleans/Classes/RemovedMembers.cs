using Lattice.Orleans.Json;

namespace Lattice.Orleans.Classes;

/// <summary>
/// Finds the members that a new version has removed from a record or struct within a state. A grain changes those by copies, which cannot
/// keep the values for an earlier version. So its writes would fail.
/// </summary>
/// <param name="stored">The layout without this silo's classes.</param>
/// <param name="known">The layout with them.</param>
internal sealed class RemovedMembers(ClassLayout stored, KnownClasses known)
{
    /// <summary>Returns a message with the line to add; nothing if the class needs none, or is that of a rollback.</summary>
    public string[] Check(OwnClass own)
    {
        if (own.Shape is not ObjectShape { IsChangedByCopies: true } shape || IsStored(own))
        {
            return [];
        }

        ClassRecord record = known.RequireFitting(own);
        string[] removed =
        [
            .. record
                .Versions.SelectMany(version => version.Members)
                .Select(member => member.Name)
                .Where(name => !Array.Exists(own.Version.Members, present => record.AreOneMember(present.Name, name)))
                .Where(name => known.Of(shape).FateOf(name) == MemberFate.Removed)
                .Distinct(),
        ];
        string line = DeclaredChanges.Line(shape.Type, string.Concat(removed.Select(name => $".Removed(\"{name}\")")));
        return removed is []
            ? []
            :
            [
                $"This version has removed {string.Join(", ", removed)} from {own}. A changed copy of a record or struct cannot keep such "
                    + "a value for an earlier version. Keep the member until you no longer roll back, or give its values up with this "
                    + $"line: {line}",
            ];
    }

    private bool IsStored(OwnClass own) =>
        stored.Classes.Any(record => record.Names.Contains(own.Name) && Array.Exists(record.Versions, own.Version.IsSameAs));
}
