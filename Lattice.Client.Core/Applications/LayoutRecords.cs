using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>Reads and changes the <see cref="Layout"/> of an application, and finds its running silos.</summary>
internal sealed class LayoutRecords(ILatticeClient lattice, string service)
{
    // Each conflict means that another process has made its change.
    private const int MaxConflicts = 100;

    private readonly byte[] _key = Layout.KeyOf(service);

    /// <param name="change">Returns the same object if there is nothing to do. It is called again after a conflict.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <returns>The stored layout.</returns>
    public async Task<Layout> UpdateAsync(Func<Layout, Layout> change, CancellationToken cancellation)
    {
        for (int conflicts = 0; conflicts < MaxConflicts; conflicts++)
        {
            LatticeRecord? stored = await lattice.GetAsync(_key, cancellation: cancellation).ConfigureAwait(false);
            var before = Layout.Decode(stored, service);
            Layout after = change(before);
            if (ReferenceEquals(after, before))
            {
                return before;
            }

            after = after with { Version = before.Version + 1 };
            var write = new Command([StreamQueue.IsUnchanged(_key, stored)], [Operation.Put(_key, after.Encode())]);
            if ((await lattice.ExecuteAsync(write, cancellation).ConfigureAwait(false)).Status == CommandStatus.Done)
            {
                return after;
            }
        }

        throw new LatticeOverloadedException($"Other processes keep changing the layout of '{service}'. Nothing was done. Try again.");
    }

    public Task<Layout> ReadAsync(CancellationToken cancellation) => UpdateAsync(layout => layout, cancellation);

    /// <summary>A silo whose token cannot read the layout has stored none, so there is none to pause.</summary>
    public async Task<bool> IsPausedAsync(CancellationToken cancellation)
    {
        try
        {
            return (await ReadAsync(cancellation).ConfigureAwait(false)).IsPaused;
        }
        catch (LatticeAccessException)
        {
            return false;
        }
    }

    /// <summary>Returns the announcements in the order of their keys. That of a killed silo remains until it expires.</summary>
    public ValueTask<AnnouncedSilo[]> ReadSilosAsync(CancellationToken cancellation)
    {
        var all = KeyRange.Prefix(RecordKey.Prefix(service, Folders.Silos));
        return lattice
            .ScanAsync(all.From, all.To, cancellation: cancellation)
            .Select(AnnouncedSilo.Decode)
            .OfType<AnnouncedSilo>()
            .ToArrayAsync(cancellation);
    }
}
