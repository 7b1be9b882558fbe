using System.Runtime.CompilerServices;
using Lattice.Client.Core.Commits;
using Lattice.Client.Core.Recipes;
using Lattice.Grains.Requests;

namespace Lattice.Client;

/// <summary>Watches of prefixes, and watches that begin with the present records.</summary>
public static class WatchExtensions
{
    /// <summary>Delivers the changes of the keys that begin with a prefix, as <see cref="ILatticeClient.WatchAsync"/> does.</summary>
    public static IAsyncEnumerable<Change> WatchAsync(
        this ILatticeClient client,
        string prefix,
        WatchToken? after = null,
        WatchOptions options = WatchOptions.None,
        CancellationToken cancellation = default
    ) => client.WatchAsync(KeyRange.Prefix(prefix), after, options, cancellation);

    /// <summary>
    /// Delivers the present records as puts, then one <see cref="ChangeKind.Progress"/>, then every later change. Before that mark,
    /// changes have no token, and include those that happened during the scan. The keys are kept in memory until then.
    /// </summary>
    /// <exception cref="LatticeWatchExpiredException">The reader fell too far behind. Discard its records, and begin again.</exception>
    /// <exception cref="LatticeException">The records could not be read.</exception>
    public static async IAsyncEnumerable<Change> SnapshotAndWatchAsync(
        this ILatticeClient client,
        KeyRange range,
        WatchOptions options = WatchOptions.None,
        [EnumeratorCancellation] CancellationToken cancellation = default
    )
    {
        WatchToken start = await client.GetWatchTokenAsync(range, cancellation).ConfigureAwait(false);
        Dictionary<ReadOnlyMemory<byte>, ulong>? known = new(KeyComparer.Instance);
        var meanwhile = new ChangeBuffer(client, range, start, options, cancellation);
        await using (meanwhile.ConfigureAwait(false))
        {
            await foreach (ScannedRecord found in client.ScanAsync(range.From, range.To, cancellation: cancellation).ConfigureAwait(false))
            {
                // The copy does not keep the whole page in memory.
                byte[] key = found.Key.ToArray();
                known[key] = found.Record.Revision;
                yield return new Change(ChangeKind.Put, key, found.Record.Revision) { Record = found.Record };
            }
        }

        IAsyncEnumerable<Change> changes = meanwhile
            .TakeAll()
            .ToAsyncEnumerable()
            .Concat(client.WatchAsync(range, meanwhile.Position, options | WatchOptions.ReportProgress, cancellation));
        await foreach (Change change in changes.ConfigureAwait(false))
        {
            if (known is null)
            {
                if (change.Kind != ChangeKind.Progress || options.HasFlag(WatchOptions.ReportProgress))
                {
                    yield return change;
                }
            }
            else if (change.Kind == ChangeKind.Progress)
            {
                known = null;
                yield return change;
            }
            else if (change.PreviousRevision == known.GetValueOrDefault(change.Key))
            {
                // Any other change is older than the state of the key that the scan has delivered.
                known[change.Key] = change.Record?.Revision ?? 0;
                yield return change with
                {
                    Token = null,
                };
            }
        }
    }

    /// <inheritdoc cref="SnapshotAndWatchAsync(ILatticeClient, KeyRange, WatchOptions, CancellationToken)"/>
    public static IAsyncEnumerable<Change> SnapshotAndWatchAsync(
        this ILatticeClient client,
        string prefix,
        WatchOptions options = WatchOptions.None,
        CancellationToken cancellation = default
    ) => client.SnapshotAndWatchAsync(KeyRange.Prefix(prefix), options, cancellation);
}
