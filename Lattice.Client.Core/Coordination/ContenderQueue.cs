using Lattice.Client.Core.Recipes;
using Lattice.Grains.Requests;
using Lattice.Protocol.Threading;

namespace Lattice.Client.Core.Coordination;

/// <summary>
/// The queue of a lock or an election: one expiring record for each contender, in the order of their revisions. The records share a slot,
/// so a later one has a greater revision. The records before a contender can therefore only disappear, and a scan that finds none is
/// proof, even if it takes several pages.
/// </summary>
internal sealed class ContenderQueue
{
    // A caller that fails or cancels waits this long for the removal of its record. Then the removal continues without it.
    private static readonly TimeSpan CleanupWait = TimeSpan.FromSeconds(1);

    private readonly ILatticeClient _client;
    private readonly string _prefix;

    public ContenderQueue(ILatticeClient client, string folder, string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (name.Contains('}', StringComparison.Ordinal))
        {
            throw new ArgumentException("The name becomes the tag of keys, so it cannot contain '}'.", nameof(name));
        }

        (_client, _prefix) = (client, $"{folder}/{{{name}}}/");
        Range = KeyRange.Prefix(_prefix);
    }

    public KeyRange Range { get; }

    /// <summary>Joins the queue, and waits for the first place. Returns null if others are still ahead after the wait.</summary>
    public async Task<LatticeLock?> AcquireAsync(LatticeLockOptions options, TimeSpan wait, CancellationToken cancellation)
    {
        KeepAlive.Check(options.TimeToLive);
        using var timeout = new CancellationTokenSource(wait, IClientClock.Of(_client));
        do
        {
            cancellation.ThrowIfCancellationRequested();
            string key = _prefix + ContenderIds.Take();
            Task<LatticeLock> joining = JoinAsync(key, options);
            try
            {
                LatticeLock own = await joining.WaitAsync(cancellation).ConfigureAwait(false);
                if (await WaitForTurnAsync(own, options.TimeToLive, timeout.Token, cancellation).ConfigureAwait(false))
                {
                    return own;
                }

                // Unless the wait is over, the record has expired, and the contender joins again at the end.
                await own.DisposeAsync().AsTask().WaitAsync(cancellation).ConfigureAwait(false);
            }
            catch
            {
                await Failures
                    .BestEffortAsync(LeaveAsync(joining, key).WaitAsync(CleanupWait, CancellationToken.None))
                    .ConfigureAwait(false);
                throw;
            }
        } while (!timeout.IsCancellationRequested);

        return null;
    }

    // The put is not cancelled, so that the removal cannot overtake it.
    private async Task<LatticeLock> JoinAsync(string key, LatticeLockOptions options)
    {
        long sent = IClientClock.Of(_client).GetTimestamp();
        var put = Operation.Put(RecordExtensions.Bytes(key), RecordExtensions.Bytes(options.Owner), KeepAlive.WithSkew(options.TimeToLive));

        CommandResult joined = await _client.ExecuteAsync(new Command([], [put]), CancellationToken.None).ConfigureAwait(false);
        return new LatticeLock(_client, key, joined.Revision, options.TimeToLive, sent);
    }

    private async Task LeaveAsync(Task<LatticeLock> joining, string key)
    {
        await Failures.BestEffortAsync(joining).ConfigureAwait(false);
        if (joining.IsCompletedSuccessfully)
        {
            await (await joining.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
        }
        else
        {
            // The put may have been applied. If that happens even later, the record expires.
            await Failures.BestEffortAsync(_client.DeleteAsync(key, CancellationToken.None)).ConfigureAwait(false);
        }
    }

    private async Task<bool> WaitForTurnAsync(
        LatticeLock own,
        TimeSpan timeToLive,
        CancellationToken timeout,
        CancellationToken cancellation
    )
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(own.Lost, timeout, cancellation);
        while (true)
        {
            try
            {
                (bool isQueued, ScannedRecord? ahead) = await FindAsync(own, cancellation).ConfigureAwait(false);
                if (!isQueued || ahead is null || waiting.IsCancellationRequested)
                {
                    cancellation.ThrowIfCancellationRequested();
                    return isQueued && ahead is null && !own.Lost.IsCancellationRequested;
                }

                await WaitForChangeAsync(ahead, timeToLive, waiting.Token).ConfigureAwait(false);
            }
            catch (LatticeException e) when (Failures.IsTransient(e) && !waiting.IsCancellationRequested)
            {
                await Task.Delay(Failures.Pause, cancellation).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (waiting.IsCancellationRequested)
            {
                cancellation.ThrowIfCancellationRequested();
                return false;
            }
        }
    }

    /// <summary>A contender that has just joined, or whose turn it is, stands at an end of the queue.</summary>
    private async Task<(bool IsQueued, ScannedRecord? Ahead)> FindAsync(LatticeLock own, CancellationToken cancellation)
    {
        ScannedRecord[] ends = await ReadAsync("ends", () => ILimitedScans.EndsOf(_client, Range, CancellationToken.None))
            .ConfigureAwait(false);
        if (FindIn(ends, own) is { IsQueued: true } atEnd)
        {
            return atEnd;
        }

        return FindIn(await ReadAsync("all", () => _client.ScanAsync(Range.From, Range.To, keysOnly: true)).ConfigureAwait(false), own);

        Task<ScannedRecord[]> ReadAsync(string part, Func<IAsyncEnumerable<ScannedRecord>> scan)
        {
            Task<ScannedRecord[]> reading = SharedScans.Of(_client).ReadAsync(_prefix + part, scan);
            TaskWaits.Observe(reading);
            return reading.WaitAsync(cancellation);
        }
    }

    private static (bool IsQueued, ScannedRecord? Ahead) FindIn(ScannedRecord[] queue, LatticeLock own)
    {
        (bool isQueued, ScannedRecord? ahead) = (false, null);
        foreach (ScannedRecord found in queue)
        {
            ulong revision = found.Record.Revision;
            isQueued |= revision == own.FencingToken && found.Key.Span.SequenceEqual(own.Guard.Key.Span);
            ahead = revision < own.FencingToken && revision > (ahead?.Record.Revision ?? 0) ? found : ahead;
        }

        return (isQueued, ahead);
    }

    /// <summary>A group that receives slots reports no expiry until the move ends. So the record is also read again now and then.</summary>
    private async Task WaitForChangeAsync(ScannedRecord ahead, TimeSpan betweenReads, CancellationToken cancellation)
    {
        var key = KeyRange.Key(ahead.Key);
        for (bool hasChanged = false; !hasChanged; )
        {
            // The read finds a change before the token, and the watch one after it.
            WatchToken token = await _client.GetWatchTokenAsync(key, cancellation).ConfigureAwait(false);
            LatticeRecord? now = await _client.GetAsync(ahead.Key, cancellation: cancellation).ConfigureAwait(false);
            hasChanged =
                now?.Revision != ahead.Record.Revision || await WatchAsync(key, token, betweenReads, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns whether the key has changed in time.</summary>
    private async Task<bool> WatchAsync(KeyRange key, WatchToken token, TimeSpan longest, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(longest, IClientClock.Of(_client));
        using var watching = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            await _client.WatchAsync(key, token, cancellation: watching.Token).FirstAsync(watching.Token).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }
}
