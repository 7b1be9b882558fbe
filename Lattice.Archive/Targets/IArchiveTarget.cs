namespace Lattice.Archive.Targets;

/// <summary>
/// A store of objects that never change. Slashes in their names form folders. Thread-safe. Every method fails with an
/// <see cref="IOException"/> if the store is away, full or refuses.
/// </summary>
public interface IArchiveTarget : IDisposable
{
    /// <summary>Creates an object atomically and durably. Returns false if it exists: that is how concurrent writers are found.</summary>
    Task<bool> CreateAsync(string name, ArraySegment<byte> content, CancellationToken cancellation);

    /// <summary>Returns null if there is no such object.</summary>
    Task<byte[]?> ReadAsync(string name, CancellationToken cancellation);

    /// <summary>Returns the objects and folders directly in a folder, without its name and in any order.</summary>
    /// <param name="folder">Empty: the top of the target.</param>
    Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation);

    /// <summary>
    /// Returns those objects of a folder that have no content. A file system can keep the name of a file whose content it has dropped,
    /// and a copy of it takes such files into a bucket.
    /// </summary>
    Task<IReadOnlyList<string>> ListEmptyAsync(string folder, CancellationToken cancellation) => Task.FromResult<IReadOnlyList<string>>([]);

    /// <summary>Deletes an object, if it exists.</summary>
    Task DeleteAsync(string name, CancellationToken cancellation);
}
