using System.Globalization;
using Lattice.Archive.Format;
using Lattice.Archive.Targets;

namespace Lattice.Archive.Timelines;

/// <summary>A target whose requests end in time, and whose objects have numbers as names.</summary>
public sealed class ObjectStore(IArchiveTarget target, TimeProvider time, CancellationToken cancellation)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    // The SDKs repeat a request, but not a download that breaks after the response has begun.
    private static readonly TimeSpan DownloadRetryTime = TimeSpan.FromSeconds(2);
    private const int DownloadAttempts = 3;

    // A snapshot that is being uploaded keeps replaced rows on the nodes' disks, so it cannot wait for ever.
    private static readonly TimeSpan UploadRetryTime = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    internal static long? NumberOf(string name) =>
        long.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;

    /// <summary>Returns false if another writer has created the object.</summary>
    internal async Task<bool> CreateAsync(string name, ArraySegment<byte> content) =>
        await RunAsync(token => target.CreateAsync(name, content, token))
        // An SDK repeats a request whose reply was lost, and then finds its own object.
        || (await FindAsync(name)).AsSpan().SequenceEqual(content);

    /// <summary>Like <see cref="CreateAsync"/>, but repeats a failed request for some minutes.</summary>
    /// <param name="failed">Gets each failure.</param>
    internal Task<bool> UploadAsync(string name, ArraySegment<byte> content, Action<IOException>? failed) =>
        RetryAsync(() => CreateAsync(name, content), leastAttempts: 1, UploadRetryTime, failed);

    /// <summary>Creates an existing object again. Some stores with the API of S3 ignore the condition, and would mix two writers.</summary>
    /// <exception cref="ArchiveException">The target has accepted that.</exception>
    internal async Task RequireRefusalAsync(string name, ArraySegment<byte> content)
    {
        if (await RunAsync(token => target.CreateAsync(name, content, token)))
        {
            await DeleteAsync(name);
            throw new ArchiveException("It overwrites objects in spite of 'If-None-Match'. Use a store with conditional writes.");
        }
    }

    /// <summary>Returns null if there is no such object.</summary>
    internal Task<byte[]?> FindAsync(string name) =>
        RetryAsync(() => RunAsync(token => target.ReadAsync(name, token)), DownloadAttempts, DownloadRetryTime, failed: null);

    /// <exception cref="ArchiveException">The object is missing, or <paramref name="decode"/> has rejected it.</exception>
    internal async Task<T> ReadAsync<T>(string name, Func<byte[], T> decode) =>
        Decode(name, await FindAsync(name) ?? throw new ArchiveException($"The object {name} is missing."), decode);

    /// <summary>Like <see cref="ReadAsync"/>, but returns null for a missing object.</summary>
    internal async Task<T?> FindAsync<T>(string name, Func<byte[], T> decode)
        where T : class => await FindAsync(name) is { } bytes ? Decode(name, bytes, decode) : null;

    internal Task<IReadOnlyList<string>> ListAsync(string folder) => RunAsync(token => target.ListAsync(folder, token));

    /// <summary>Returns the numbers in a folder, in order. Other names are not the archive's.</summary>
    internal async Task<long[]> NumbersAsync(string folder) => NumbersAmong(await ListAsync(folder));

    /// <summary>Returns those numbers in a folder whose objects have lost their content, in order.</summary>
    internal async Task<long[]> EmptyNumbersAsync(string folder) =>
        NumbersAmong(await RunAsync(token => target.ListEmptyAsync(folder, token)));

    internal Task DeleteAsync(string name) =>
        RunAsync(async token =>
        {
            await target.DeleteAsync(name, token);
            return true;
        });

    private static T Decode<T>(string name, byte[] bytes, Func<byte[], T> decode)
    {
        try
        {
            return decode(bytes);
        }
        catch (InvalidDataException e)
        {
            throw new ArchiveException($"The object {name} {e.Message}.", e);
        }
    }

    private static long[] NumbersAmong(IEnumerable<string> names) => [.. names.Select(NumberOf).OfType<long>().Order()];

    private async Task<T> RetryAsync<T>(Func<Task<T>> request, int leastAttempts, TimeSpan leastTime, Action<IOException>? failed)
    {
        long began = time.GetTimestamp();
        TimeSpan pause = FirstPause;
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await request();
            }
            catch (IOException e) when (attempt < leastAttempts || time.GetElapsedTime(began) < leastTime)
            {
                failed?.Invoke(e);
            }

            await Task.Delay(pause, time, cancellation);
            pause = 2 * pause < LongestPause ? 2 * pause : LongestPause;
        }
    }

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
