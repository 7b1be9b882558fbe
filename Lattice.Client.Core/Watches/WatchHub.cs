using System.Runtime.CompilerServices;
using Lattice.Client.Core.Groups;
using Lattice.Grains;
using Lattice.Protocol.Changes;

namespace Lattice.Client.Core.Watches;

/// <summary>The watches of a client, and the feeds that they share (<c>docs/internals/watches.md</c>).</summary>
internal sealed class WatchHub(ShardMap map, Lazy<GroupRouter> router, LatticeClientOptions options)
{
    private readonly Dictionary<(ulong Cluster, uint Group, string Topic, int Partition), ChangeFeed> _feeds = [];
    private readonly HashSet<Watch> _watches = [];
    private List<Watch> _toWake = [];
    private int _lastPartition;
    private bool _isClosed;

    /// <summary>Guards all watches and feeds. Code that may wake a reader takes it with <see cref="Enter"/>.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Makes the groups record the changes of a range, and returns their current positions.</summary>
    public Task<WatchToken> GetTokenAsync(KeyRange range, CancellationToken cancellation) =>
        map.ReadAsync(
            async known =>
            {
                IEnumerable<uint> groups = range.Slot is { } slot ? [known.GroupOf(slot)] : known.Groups;
                WatchCursor[] cursors = await Task.WhenAll(groups.Select(group => BeginAsync(known, group, range, cancellation)))
                    .ConfigureAwait(false);

                // The caller's code must not run on the thread that reads answers.
                await options.Runtime.Yield();
                return new WatchToken(known.ClusterId, [.. cursors]);
            },
            cancellation
        );

    public async IAsyncEnumerable<Change> WatchAsync(
        KeyRange range,
        WatchToken? after,
        WatchOptions wanted,
        WatchBacklog? backlog,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        Watch watch = await OpenAsync(range, after, wanted, backlog, cancellation).ConfigureAwait(false);
        try
        {
            using CancellationTokenRegistration registration = cancellation.Register(() =>
                End(watch, new OperationCanceledException(cancellation))
            );
            for (List<Change> changes = []; ; changes.Clear())
            {
                changes = await watch.ReadAsync(changes, cancellation).ConfigureAwait(false);
                for (int i = 0; i < changes.Count; i++)
                {
                    cancellation.ThrowIfCancellationRequested();

                    // The list must not keep the value in memory while a slow reader works on later ones.
                    Change change = changes[i];
                    changes[i] = null!;
                    backlog?.Remove(change);
                    yield return change;
                }
            }
        }
        finally
        {
            End(watch, null);
        }
    }

    /// <summary>Ends all watches, because the client is disposed.</summary>
    public void EndAll()
    {
        using (Enter())
        {
            _isClosed = true;
            foreach (Watch watch in _watches)
            {
                watch.End(new ObjectDisposedException(nameof(LatticeClient)));
            }
        }
    }

    public async Task<ChangePage> QueryAsync(uint group, ChangeQuery query, ReadConsistency consistency, CancellationToken cancellation)
    {
        TimeSpan within = options.RequestTimeout + TimeSpan.FromMilliseconds(2 * query.WaitMs);
        return ChangePage.Decode(
            await router.Value.CallAsync(group, query.Encode(), consistency, within, cancellation).ConfigureAwait(false)
        );
    }

    /// <summary>Takes the lock. Readers are woken after it is released, so that they do not wait for it.</summary>
    public Scope Enter()
    {
        Gate.Enter();
        return new Scope(this);
    }

    public void WakeLater(Watch watch) => _toWake.Add(watch);

    public void Join(Subscription subscription)
    {
        WatchCursor cursor = subscription.Cursor;
        ulong cluster = subscription.Watch.Cluster;
        (ulong, uint, string, int) key = (cluster, cursor.Group, Convert.ToHexString(cursor.Topic), subscription.Partition);
        if (!_feeds.TryGetValue(key, out ChangeFeed? feed))
        {
            _feeds.Add(key, feed = new ChangeFeed(this, cluster, cursor.Group, cursor.Topic, subscription.Partition, options.Runtime));
        }

        feed.Add(subscription);
    }

    public void Close(ulong cluster, uint group, byte[] topic, int partition) =>
        _feeds.Remove((cluster, group, Convert.ToHexString(topic), partition));

    /// <summary>
    /// Divides subscriptions whose common query exceeds the token's grants between two new feeds. Either one of them does, or the query
    /// includes keys between their ranges. In the end only the former are rejected.
    /// </summary>
    public void Separate(Subscription[] subscriptions)
    {
        foreach (Subscription[] half in subscriptions.Chunk((subscriptions.Length + 1) / 2))
        {
            _lastPartition++;
            Array.ForEach(half, subscription => subscription.Partition = _lastPartition);
        }
    }

    /// <summary>Checks the arguments of a watch.</summary>
    public static void Check(KeyRange range, WatchToken? after)
    {
        EncodingLimits.Check(range.From);
        EncodingLimits.Check(range.To);
        if (!range.Contains(range.From.Span))
        {
            throw new ArgumentException("The range is empty: its end is not after its first key.", nameof(range));
        }

        if (after?.Covers(range) == false)
        {
            throw new ArgumentException("The token is from a watch of other keys. Use it with its own range.", nameof(after));
        }
    }

    /// <summary>
    /// The first segment of the range's keys, or else their first byte. So many watches share few topics. Every silo with streams watches
    /// its queues, which must not make the group record all states of the application.
    /// </summary>
    public static byte[] TopicOf(KeyRange range)
    {
        ReadOnlySpan<byte> prefix = range.CommonPrefix;
        ReadOnlySpan<byte> queues = "/streams/{"u8;
        return prefix.IndexOf(queues) is > 0 and var at && at == prefix.IndexOf((byte)'/')
            ? [.. prefix[..Math.Min(at + queues.Length, ChangeQuery.MaxTopicBytes)]]
            : [.. ChangeQuery.TopicOf(prefix)];
    }

    private async Task<WatchCursor> BeginAsync(Topology known, uint group, KeyRange range, CancellationToken cancellation)
    {
        var query = new ChangeQuery(TopicOf(range), 0)
        {
            Cluster = known.ClusterId,
            Slots = known.SetOf(group).Hash,
            Ranges = [(range.From, range.To)],
        };
        ChangePage page = await QueryAsync(group, query, ReadConsistency.Linearizable, cancellation).ConfigureAwait(false);
        return new WatchCursor(group, page.Topic.ToArray(), known.SetOf(group), new ChangePosition(page.Next));
    }

    private async Task<Watch> OpenAsync(
        KeyRange range,
        WatchToken? after,
        WatchOptions wanted,
        WatchBacklog? backlog,
        CancellationToken cancellation
    )
    {
        Check(range, after);
        after ??= await GetTokenAsync(range, cancellation).ConfigureAwait(false);

        // Connects, or reports that the cluster is unavailable.
        await map.GetAsync(cancellation).ConfigureAwait(false);
        var watch = new Watch(this, new KeyRange(range.From.ToArray(), range.To.ToArray()), wanted, after.Cluster, backlog);
        lock (Gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(LatticeClient));
            _watches.Add(watch);
            foreach (WatchCursor cursor in after.Cursors.OfType<WatchCursor>())
            {
                watch.Subscribe(cursor);
            }
        }

        return watch;
    }

    private void End(Watch watch, Exception? failure)
    {
        using (Enter())
        {
            _watches.Remove(watch);
            watch.End(failure);
        }
    }

    private void Exit()
    {
        List<Watch> woken = _toWake;
        _toWake = [];
        Gate.Exit();
        woken.ForEach(options.Runtime.Queue);
    }

    internal readonly struct Scope(WatchHub hub) : IDisposable
    {
        public void Dispose() => hub.Exit();
    }
}
