using System.Globalization;
using Lattice.Archive.Format;
using Lattice.Archive.Targets;

namespace Lattice.Archive.Timelines;

/// <summary>A target whose requests end in time, and whose objects have numbers as names.</summary>
public sealed class ObjectStore(IArchiveTarget target, TimeProvider time, CancellationToken cancellation)
{
    // A request on a dead connection hangs, so it is repeated early. The timeouts grow until a large object passes a slow link.
    private static readonly TimeSpan ShortestTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongestTimeout = TimeSpan.FromSeconds(60);
    private const int TimeoutGrowth = 4;

    // The SDKs repeat a request, but not a download that breaks after the response has begun.
    private static readonly TimeSpan DownloadRetryTime = TimeSpan.FromSeconds(2);
    private const int DownloadAttempts = 3;

    // A snapshot that is being uploaded keeps replaced rows on the nodes' disks, so it cannot wait for ever.
    private static readonly TimeSpan UploadRetryTime = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    // How long the last answer took. On a slow link, the next part of a snapshot gets enough time at its first attempt.
    private long _lastAnswerTicks;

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

    /// <summary>Repeats a request that hangs. Each may take effect twice: a creation then finds its own object.</summary>
    private async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> request)
    {
        TimeSpan timeout = TimeoutAfter(TimeSpan.FromTicks(Volatile.Read(ref _lastAnswerTicks)));
        while (true)
        {
            try
            {
                return await AttemptAsync(request, timeout);
            }
            catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
            {
                if (timeout == LongestTimeout)
                {
                    throw new IOException("The target did not answer in time.", e);
                }
            }

            timeout = TimeoutAfter(timeout);
        }
    }

    private static TimeSpan TimeoutAfter(TimeSpan taken) =>
        TimeSpan.FromTicks(Math.Clamp(TimeoutGrowth * taken.Ticks, ShortestTimeout.Ticks, LongestTimeout.Ticks));

    private async Task<T> AttemptAsync<T>(Func<CancellationToken, Task<T>> request, TimeSpan timeout)
    {
        using var deadline = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        long began = time.GetTimestamp();
        T answer = await request(either.Token);
        Volatile.Write(ref _lastAnswerTicks, time.GetElapsedTime(began).Ticks);
        return answer;
    }
}
