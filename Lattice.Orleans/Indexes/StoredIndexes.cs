using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Indexes;

/// <summary>Finds the indexes that versions before 0.6.0 have stored without a layout.</summary>
internal static class StoredIndexes
{
    /// <summary>Reads the indexes of the storage as their own records describe them.</summary>
    public static async Task<List<IndexLayout>> FindAsync(
        ILatticeClient lattice,
        StateRecords states,
        string storage,
        CancellationToken cancellation
    )
    {
        List<IndexLayout> found = [];
        await foreach (IndexKeys keys in IndexKeys.FindAsync(lattice, states.Service, storage, cancellation).ConfigureAwait(false))
        {
            var progress = IndexProgress.Decode(await lattice.GetAsync(keys.Progress, cancellation: cancellation).ConfigureAwait(false));

            // Unless the application has named a version, a function's text begins with the hash of its code.
            string? code = progress.Function?.Split(' ')[0];
            var index = new IndexLayout(keys.Id, [keys.Id.Split('/', 2)[1]], progress.Function, code, progress.Kinds, IndexPhase.Proposed);
            string[] ofClass = [.. states.Kinds.Where(kind => kind.State.Name == index.TypeName).Select(kind => kind.ToString())];
            found.Add(progress.Kinds is [] ? index with { Kinds = ofClass } : index);
        }

        return found.FindAll(index => index.Kinds.Length > 0);
    }
}
