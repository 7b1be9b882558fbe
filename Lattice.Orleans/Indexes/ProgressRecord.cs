using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Indexes;

/// <summary>
/// Reads and writes the <see cref="IndexProgress"/> of an index. Each write requires its revision, so a reset ends a build.
/// </summary>
internal sealed class ProgressRecord(StateRecords states, IndexKeys keys)
{
    /// <summary>Each conflict means that another silo has made its change.</summary>
    public const int MaxConflicts = 100;

    public IndexKeys Keys => keys;

    public static IndexProgress StartOf(IndexLayout index) => new(index.Kinds, Outlived: []) { Function = index.Function };

    public LatticeOverloadedException TooManyConflicts() => new($"Other silos keep changing the progress of the index {keys}. Try again.");

    public async Task<LatticeRecord?> ReadAsync(CancellationToken cancellation)
    {
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        return await lattice.GetAsync(keys.Progress, cancellation: cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns the new record; null if another silo or program has changed it.</summary>
    public async Task<LatticeRecord?> StoreAsync(LatticeRecord? stored, IndexProgress progress, CancellationToken cancellation)
    {
        byte[] value = progress.Encode();
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        var write = new Command([StateETag.Of(stored).Matches(keys.Progress)], [Operation.Put(keys.Progress, value)]);
        CommandResult result = await lattice.ExecuteAsync(write, cancellation).ConfigureAwait(false);
        return result.Status == CommandStatus.Done ? new LatticeRecord(value, result.Revision, ExpiresAt: null) : null;
    }

    /// <summary>Lets the build begin anew. A suspension stays, and its end has the same effect.</summary>
    /// <returns>Whether grains could take values of a unique index until now.</returns>
    public async Task<bool> ResetAsync(IndexLayout index, Func<IndexProgress, bool> isDue, CancellationToken cancellation = default)
    {
        for (int conflicts = 0; conflicts < MaxConflicts; conflicts++)
        {
            LatticeRecord? stored = await ReadAsync(cancellation).ConfigureAwait(false);
            var progress = IndexProgress.Decode(stored);
            if (stored is null || progress.IsSuspended || !isDue(progress))
            {
                return false;
            }

            if (await StoreAsync(stored, StartOf(index), cancellation).ConfigureAwait(false) is not null)
            {
                return index.IsUnique && (progress.IsComplete || progress.Contested is not null);
            }
        }

        throw TooManyConflicts();
    }
}
