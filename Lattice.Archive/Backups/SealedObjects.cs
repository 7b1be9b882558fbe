using System.Globalization;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;

namespace Lattice.Archive.Backups;

/// <summary>
/// A backup in a bucket: an object for each part, and the head, which is written last. Its methods block, because gzip and tar read and
/// write synchronously.
/// </summary>
public sealed class SealedObjects(IArchiveTarget target, TextWriter notices, CancellationToken cancellation) : ISealedStore
{
    public const string Taken = "A backup with this name exists, and objects in a bucket are never replaced. Choose another name.";

    private const string HeadName = "backup";
    private const int PartsInFlight = 3;

    // Within the time that an interrupted command has to end.
    private static readonly TimeSpan CleanupTime = TimeSpan.FromSeconds(10);

    private readonly ObjectStore _store = new(target, TimeProvider.System, cancellation);
    private readonly Queue<Task<bool>> _uploads = new();
    private SealedBackup? _uncommitted;

    public SealedBackup? Find() => Wait(_store.FindAsync(HeadName)) is { } head ? SealedBackup.Parse(head) : null;

    public void Write(SealedBackup backup, long number, ArraySegment<byte> part)
    {
        _uncommitted = backup;
        WaitForUploads(remaining: PartsInFlight - 1);
        _uploads.Enqueue(_store.CreateAsync(NameOf(backup.Id, number), part));
    }

    public IEnumerable<byte[]> Read(SealedBackup backup)
    {
        WaitForUploads(remaining: 0);
        for (long number = 0; Wait(_store.FindAsync(NameOf(backup.Id, number))) is { } part; number++)
        {
            yield return part;
        }
    }

    public void Commit(SealedBackup backup)
    {
        // The head may be stored even if its request fails.
        _uncommitted = null;
        _uploads.Enqueue(_store.CreateAsync(HeadName, backup.Head));
        WaitForUploads(remaining: 0);
        CleanUp(async store =>
        {
            // No other attempt can be completed now.
            foreach (string id in (await store.ListAsync("")).Where(id => id != backup.Id && SealedBackup.IsId(id)))
            {
                await DeletePartsAsync(store, id);
            }
        });
    }

    public void Dispose()
    {
        if (_uncommitted is { } interrupted)
        {
            CleanUp(async store =>
            {
                await ((Task)Task.WhenAll(_uploads)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await DeletePartsAsync(store, interrupted.Id);
            });
        }

        target.Dispose();
    }

    // With the id, the parts of an interrupted attempt are not in the way of the next.
    private static string NameOf(string id, long number) => string.Create(CultureInfo.InvariantCulture, $"{id}/{number}");

    private static T Wait<T>(Task<T> request) => request.GetAwaiter().GetResult();

    private static async Task DeletePartsAsync(ObjectStore store, string id)
    {
        foreach (long number in await store.NumbersAsync(id))
        {
            await store.DeleteAsync(NameOf(id, number));
        }
    }

    private void WaitForUploads(int remaining)
    {
        while (_uploads.Count > remaining)
        {
            if (!Wait(_uploads.Dequeue()))
            {
                throw new IOException(Taken);
            }
        }
    }

    private void CleanUp(Func<ObjectStore, Task> delete)
    {
        using var deadline = new CancellationTokenSource(CleanupTime);
        try
        {
            delete(new ObjectStore(target, TimeProvider.System, deadline.Token)).GetAwaiter().GetResult();
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            notices.WriteLine($"lattice: Parts of an interrupted backup may remain at this address: {e.Message}");
        }
    }
}
