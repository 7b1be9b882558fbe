using Lattice.Archive.Format;

namespace Lattice.Archive.Timelines;

/// <summary>
/// The objects with the withdrawals of one cluster. They belong to no timeline, because they apply to every moment. A writer creates the
/// next number with the content of the earlier ones, and then deletes those.
/// </summary>
public sealed class WithdrawalObjects
{
    // More objects exist only in a target that refuses deletions. The newer ones contain the older.
    private const int MostRead = 8;
    private const int Attempts = 3;

    private readonly ObjectStore _store;
    private readonly Func<ArchiveKeys> _keys;
    private readonly string _folder;

    internal WithdrawalObjects(ObjectStore store, Func<ArchiveKeys> keys, ulong cluster) =>
        (_store, _keys, _folder) = (store, keys, $"withdrawals/{cluster:x16}");

    /// <summary>The key of new objects; 0 if they are not encrypted.</summary>
    public ulong KeyId => _keys().Current is { } key ? ArchiveKeys.IdOf(key) : 0;

    /// <summary>Returns the numbers of the objects, in order.</summary>
    public Task<long[]> ListAsync() => _store.NumbersAsync(_folder);

    /// <summary>Returns the numbers of all objects, and the contents of those that are intact and have a known key.</summary>
    /// <param name="decode">Throws an <see cref="InvalidDataException"/> to reject an object.</param>
    public async Task<(long[] Numbers, List<T> Contents)> ReadAsync<T>(Func<ReadOnlyMemory<byte>, T> decode)
        where T : class
    {
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            long[] numbers = await ListAsync();
            string[] names = [.. numbers.TakeLast(MostRead).Select(NameOf)];
            byte[]?[] objects = await Task.WhenAll(names.Select(_store.FindAsync));

            // A missing object was just replaced by a newer one.
            if (Array.TrueForAll(objects, bytes => bytes is not null))
            {
                return (numbers, [.. names.Zip(objects, (name, bytes) => TryOpen(name, bytes!, decode)).OfType<T>()]);
            }
        }

        throw new ArchiveException($"The objects in {_folder} are listed, but missing.");
    }

    /// <exception cref="ArchiveException">Another node has taken the number.</exception>
    public async Task CreateAsync(long number, byte[] content)
    {
        string name = NameOf(number);
        if (!await _store.CreateAsync(name, Envelope.Seal(content, name, _keys().Current, compress: true)))
        {
            throw new ArchiveException($"Another node has just written {name}.");
        }
    }

    public async Task DeleteAsync(IEnumerable<long> numbers)
    {
        foreach (long number in numbers)
        {
            await _store.DeleteAsync(NameOf(number));
        }
    }

    private T? TryOpen<T>(string name, byte[] bytes, Func<ReadOnlyMemory<byte>, T> decode)
        where T : class
    {
        try
        {
            ArchiveKeys keys = _keys();
            return decode(Envelope.Open(bytes, name, keys.Current is null ? null : keys));
        }
        catch (InvalidDataException)
        {
            // The archiver replaces it by the list of the running cluster.
            return null;
        }
    }

    private string NameOf(long number) => $"{_folder}/{number:D10}";
}
