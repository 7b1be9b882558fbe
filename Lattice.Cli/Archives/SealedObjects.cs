using System.Globalization;
using Lattice.Archive.Backups;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;

namespace Lattice.Cli.Archives;

/// <summary>A backup in a bucket: an object for each part, and the head, which is written last.</summary>
internal sealed class SealedObjects(IArchiveTarget target, CancellationToken cancellation) : ISealedStore
{
    public const string Taken = "A backup with this name exists, and objects in a bucket are never replaced. Choose another name.";

    private const string HeadName = "backup";

    private readonly ObjectStore _store = new(target, TimeProvider.System, cancellation);

    public async Task<SealedBackup?> FindAsync() => await _store.FindAsync(HeadName) is { } head ? SealedBackup.Parse(head) : null;

    public Task WriteAsync(SealedBackup backup, long number, ArraySegment<byte> part) => CreateAsync(NameOf(backup, number), part);

    public Task<byte[]?> ReadAsync(SealedBackup backup, long number) => _store.FindAsync(NameOf(backup, number));

    public Task CommitAsync(SealedBackup backup) => CreateAsync(HeadName, backup.Head);

    public void Dispose() => target.Dispose();

    // With the id, the parts of an interrupted attempt are not in the way of the next.
    private static string NameOf(SealedBackup backup, long number) => string.Create(CultureInfo.InvariantCulture, $"{backup.Id}/{number}");

    private async Task CreateAsync(string name, ArraySegment<byte> content)
    {
        if (!await _store.CreateAsync(name, content))
        {
            throw new IOException(Taken);
        }
    }
}
