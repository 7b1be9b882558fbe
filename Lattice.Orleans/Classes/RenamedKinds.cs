using Lattice.Client;
using Lattice.Orleans.Json;

namespace Lattice.Orleans.Classes;

/// <summary>
/// Notices that a grain class or a state may have been renamed. Both names are part of the keys, so its grains would begin without their
/// states.
/// </summary>
/// <param name="lattice">The client.</param>
/// <param name="service">The service id.</param>
/// <param name="stored">The layout without this silo's classes.</param>
/// <param name="own">The classes of this silo.</param>
/// <param name="present">All its kinds.</param>
internal sealed class RenamedKinds(ILatticeClient lattice, string service, ClassLayout stored, OwnClasses own, StoredKind[] present)
{
    /// <summary>Returns what the application has to do before it starts with a kind that the layout lacks.</summary>
    public async Task<string[]> CheckAsync(StoredKind added, CancellationToken cancellation)
    {
        foreach (StoredKind former in FindPredecessors(added))
        {
            var keys = KeyRange.Prefix(former.PrefixIn(service));
            if ((await lattice.ScanPageAsync(keys, limit: 1, cancellation: cancellation).ConfigureAwait(false)).Records.Count > 0)
            {
                return [Describe(former, added)];
            }
        }

        return [];
    }

    private static string Describe(StoredKind former, StoredKind added)
    {
        string keep =
            former.Grain == added.Grain
                ? $"If the state was renamed, name it \"{former.State}\" again"
                : $"If the grain class was renamed, give it [GrainType(\"{former.Grain}\")]";
        return $"This version has {added} in place of {former}, so its grains would not find the stored {added.Declared.Name}. {keep}. If "
            + $"they are to begin anew, add this line: {DeclaredChanges.Line(added.Declared, $".Replaced(\"{former}\", by: \"{added}\")")}";
    }

    /// <summary>Returns the kinds of the same type that this silo lacks, and that differ in only one of the two names.</summary>
    private IEnumerable<StoredKind> FindPredecessors(StoredKind added)
    {
        ClassVersion version = own.OfRoot(added.ToString(), added.Declared).Version;
        List<NameChange> declared = own.Shapes.Changes.Of(added.Declared).Replaced;
        return from record in stored.Classes
            let names = record.Names[0].Split('/')
            where names.Length == 3 && names[0] == added.Folder && Array.Exists(record.Versions, version.IsSameAs)
            let former = added with
            {
                State = names[1],
                Grain = GrainType.Create(names[2]),
            }
            where (former.State == added.State || former.Grain == added.Grain) && !Array.Exists(present, kind => $"{kind}" == $"{former}")
            where !declared.Contains(new NameChange($"{former}", $"{added}"))
            select former;
    }
}
