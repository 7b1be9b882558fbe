using System.Globalization;
using Lattice.Archive.Format;
using Lattice.Archive.Targets;

namespace Lattice.Archive.Timelines;

/// <summary>A target whose requests end in time, and whose objects have numbers as names.</summary>
internal sealed class ObjectStore(IArchiveTarget target, TimeProvider time, CancellationToken cancellation)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    public static long? NumberOf(string name) =>
        long.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;

    /// <summary>Returns false if another writer has created the object.</summary>
    public async Task<bool> CreateAsync(string name, ArraySegment<byte> content) =>
        await RunAsync(token => target.CreateAsync(name, content, token))
        // An SDK repeats a request whose reply was lost, and then finds its own object.
        || (await FindAsync(name)).AsSpan().SequenceEqual(content);

    /// <summary>Creates an existing object again. Some stores with the API of S3 ignore the condition, and would mix two writers.</summary>
    /// <exception cref="ArchiveException">The target has accepted that.</exception>
    public async Task RequireRefusalAsync(string name, ArraySegment<byte> content)
    {
        if (await RunAsync(token => target.CreateAsync(name, content, token)))
        {
            await DeleteAsync(name);
            throw new ArchiveException("It overwrites objects in spite of 'If-None-Match'. Use a store with conditional writes.");
        }
    }

    /// <summary>Returns null if there is no such object.</summary>
    public Task<byte[]?> FindAsync(string name) => RunAsync(token => target.ReadAsync(name, token));

    /// <exception cref="ArchiveException">The object is missing, or <paramref name="decode"/> has rejected it.</exception>
    public async Task<T> ReadAsync<T>(string name, Func<byte[], T> decode)
    {
        byte[]? bytes = await FindAsync(name);
        try
        {
            return decode(bytes ?? throw new InvalidDataException("is missing"));
        }
        catch (InvalidDataException e)
        {
            throw new ArchiveException($"The object {name} {e.Message}.", e);
        }
    }

    public Task<IReadOnlyList<string>> ListAsync(string folder) => RunAsync(token => target.ListAsync(folder, token));

    /// <summary>Returns the numbers in a folder, in order. Other names are not the archive's.</summary>
    public async Task<long[]> NumbersAsync(string folder) => [.. (await ListAsync(folder)).Select(NumberOf).OfType<long>().Order()];

    public Task DeleteAsync(string name) =>
        RunAsync(async token =>
        {
            await target.DeleteAsync(name, token);
            return true;
        });

    private async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> request)
    {
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        try
        {
            return await request(either.Token);
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException("The target did not answer in time.", e);
        }
    }
}
