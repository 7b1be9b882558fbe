using System.Runtime.CompilerServices;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Indexes;

/// <summary>
/// A state of a grain with a very long id has the key <c>SERVICE/state/HASH</c>. A build cannot learn its grain, so it cannot add an entry.
/// </summary>
internal sealed class HashedStates(StateIndex index)
{
    private readonly byte[] _prefix = RecordKey.Prefix(index.States.Service, Folders.States);

    /// <summary>Returns those that belong in the index and have no entry.</summary>
    public async IAsyncEnumerable<(string Key, byte[] Entry)> FindMissingAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        ILatticeClient lattice = await index.States.ConnectAsync().ConfigureAwait(false);
        KeyRange rest = KeyRange.Prefix(_prefix);
        while ((await lattice.ScanPageAsync(rest, 1, cancellation: cancellation).ConfigureAwait(false)).Records is [var first])
        {
            int slash = first.Key.Span[_prefix.Length..].IndexOf((byte)'/');
            if (slash < 0 && await FindMissingEntryAsync(lattice, first.Key.ToArray(), cancellation).ConfigureAwait(false) is { } entry)
            {
                yield return (first.KeyText, entry);
            }

            // All other states with one name are skipped at once.
            KeyRange skipped = slash < 0 ? KeyRange.Key(first.Key) : KeyRange.Prefix(first.Key[..(_prefix.Length + slash + 1)]);
            rest = new KeyRange(skipped.To, rest.To);
        }
    }

    private async Task<byte[]?> FindMissingEntryAsync(ILatticeClient lattice, byte[] key, CancellationToken cancellation)
    {
        (LatticeRecord? record, ReadOnlyMemory<byte>? bytes) = await index
            .States.Parts.ReadAsync(lattice, key, cancellation)
            .ConfigureAwait(false);
        byte[]? entry;
        try
        {
            entry = await index
                .StoredEntryOfAsync(new ReadState(new StateId("", default), record, bytes), cancellation)
                .ConfigureAwait(false);
        }
        catch (InvalidOperationException)
        {
            // The state has another type.
            return null;
        }

        if (entry is null)
        {
            return null;
        }

        // Only an entry of a unique index has no grain in its key, so the grain's own write may have added it.
        LatticeRecord? present = await lattice.GetAsync(entry, cancellation: cancellation).ConfigureAwait(false);
        bool isOwn =
            present is not null && StateId.Parse(present.Text) is { } owner && index.States.KeyOf(owner).AsSpan().SequenceEqual(key);
        return isOwn ? null : entry;
    }
}
