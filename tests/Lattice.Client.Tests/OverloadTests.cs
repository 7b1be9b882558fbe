using Lattice.Client.Core.Groups;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Threading;
using Lattice.Simulation.Library;
using Lattice.Simulation.Runtime;

namespace Lattice.Client.Tests;

/// <summary>More requests than a group can serve, in virtual time. The group serves one call after the other.</summary>
public sealed class OverloadTests
{
    private const int CallMs = 10;
    private const int Seconds = 30;

    private static readonly Command Put = new([], [Operation.Put("a"u8.ToArray(), "value"u8.ToArray())]);
    private static readonly ScanPage Large = new("large"u8.ToArray(), default, 0, KeysOnly: false);
    private static readonly ScanPage Small = new("small"u8.ToArray(), default, 0, KeysOnly: false);
    private static readonly ShardReply LargePage = PageOf(valueBytes: 1 << 20, isLast: true);

    private readonly VirtualClock _clock = new();
    private readonly LatticeClientOptions _options;
    private readonly FakeGateway _gateway;
    private readonly GroupRouter _router;
    private long _busyUntil;

    public OverloadTests()
    {
        _options = new LatticeClientOptions
        {
            MaxBatchRequests = 4,
            MaxWaitingRequests = 100_000,
            Runtime = new SimulatedClientRuntime(_clock, new SeededRandom(1)),
        };
        _gateway = new FakeGateway(1, ServeAsync);
        _router = new GroupRouter((_, _) => _gateway, _options);
    }

    [Fact]
    public void Writes_beyond_the_capacity_are_rejected_and_the_others_complete()
    {
        var writer = new GroupWriter(1, _router, _options);

        List<Task> writes = Offer(perMillisecond: 2, () => writer.WriteAsync(Put, default));

        AssertOnlySurplusIsLost(writes, capacity: _options.MaxBatchRequests * Seconds * 1000 / CallMs);
    }

    [Fact]
    public void Large_pages_beyond_the_capacity_are_rejected_and_none_is_read_twice()
    {
        var reader = new GroupReader(
            1,
            ReadConsistency.Linearizable,
            _router,
            new PageLane(new TurnQueue(_options.Runtime.Time)),
            _options
        );

        List<Task> pages = Offer(perMillisecond: 1, () => reader.ScanAsync(Large, slots: null, default));

        AssertOnlySurplusIsLost(pages, capacity: Seconds * 1000 / CallMs);
        Assert.Equal(pages.Count(page => page.IsCompletedSuccessfully), _gateway.Calls.Count(call => !PageQuery.IsSmall(call)));
    }

    [Fact]
    public void Under_overload_hardly_a_page_is_read_for_a_scan_whose_other_group_rejects_it()
    {
        var pages = new PageLane(new TurnQueue(_clock));
        var topology = new Topology(new ClusterTopology { Name = "", Slots = [new SlotRun(0, 1), new SlotRun(SlotHash.Slots / 2, 2)] });
        GroupReader[] readers = [.. topology.Groups.Select(group => new GroupReader(group, default, _router, pages, _options))];

        List<Task> scans = Offer(perMillisecond: 1, () => new MergedScan(topology, group => readers[group - 1], Large).NextAsync(default));

        AssertOnlySurplusIsLost(scans, capacity: Seconds * 1000 / CallMs / 2);
    }

    [Fact]
    public void A_small_page_passes_the_large_ones()
    {
        var reader = new GroupReader(
            1,
            ReadConsistency.Linearizable,
            _router,
            new PageLane(new TurnQueue(_options.Runtime.Time)),
            _options
        );
        Task[] large = [];
        Task small = null!;

        _clock.After(0, () =>
        {
            large = [.. Enumerable.Range(0, 100).Select(_ => reader.ScanAsync(Large, slots: null, default))];
            small = reader.ScanAsync(Small, slots: null, default);
        });
        _clock.RunUntil(_clock.Now + VirtualClock.Millisecond);

        Assert.True(small.IsCompletedSuccessfully);
        Assert.True(
            _clock.RunUntil(_clock.Now + (2 * VirtualClock.Second), () => Array.TrueForAll(large, page => page.IsCompletedSuccessfully))
        );
    }

    [Fact]
    public void A_write_whose_caller_has_left_is_not_sent()
    {
        var writer = new GroupWriter(1, _router, _options);
        using var left = new CancellationTokenSource();
        Task last = null!;

        _clock.After(0, () =>
        {
            _ = writer.WriteAsync(Put, default);
            TaskWaits.Observe(writer.WriteAsync(Put, left.Token));
            left.Cancel();
            last = writer.WriteAsync(Put, default);
        });

        Assert.True(_clock.RunUntil(_clock.Now + VirtualClock.Second, () => last is { IsCompletedSuccessfully: true }));
        Assert.Equal(2, _gateway.Calls.Sum(FakeGateway.CountOf));
    }

    [Fact]
    public void A_turn_is_refused_at_once_when_the_queue_moves_too_slowly_and_not_before_that_is_known()
    {
        var queue = new TurnQueue(_clock);
        var lane = Lane.Of("tests", capacity: 1);
        Task<bool>[] burst =
        [
            .. Enumerable.Range(0, 1000).Select(_ => queue.EnterAsync(lane, 1, TimeSpan.FromSeconds(5), default).AsTask()),
        ];
        Assert.Equal(1, burst.Count(turn => turn.IsCompleted));
        for (int turn = 0; turn < 150; turn++)
        {
            _clock.After(turn * CallMs * VirtualClock.Millisecond, () => queue.Leave(lane, 1));
        }

        _clock.RunUntil(_clock.Now + (2 * VirtualClock.Second));

        // 850 wait, and 100 pass in a second.
        Assert.True(
            queue.EnterAsync(lane, 1, TimeSpan.FromSeconds(8), default).AsTask() is { IsCompletedSuccessfully: true, Result: false }
        );
        Assert.False(queue.EnterAsync(lane, 1, TimeSpan.FromSeconds(9), default).AsTask().IsCompleted);
    }

    private static void AssertOnlySurplusIsLost(List<Task> requests, int capacity)
    {
        Assert.InRange(requests.Count(request => request.IsCompletedSuccessfully), 0.95 * capacity, 1.5 * capacity);
        Assert.All(requests.Where(request => request.IsFaulted), request =>
            Assert.IsType<LatticeOverloadedException>(request.Exception!.InnerException)
        );
    }

    private static ShardReply PageOf(int valueBytes, bool isLast)
    {
        var result = new WireWriter();
        result.U8(QueryBatch.Version);
        result.U64(1);
        result.U32(1);
        result.U32(1);
        result.Bytes16("key"u8);
        result.U8(1);
        result.U64(1);
        result.U64(0);
        result.Bytes32(new byte[valueBytes]);
        result.Bytes16(isLast ? default : "next"u8);
        return new ShardReply { Status = ShardStatus.Ok, Payload = result.ToArray() };
    }

    private List<Task> Offer(int perMillisecond, Func<Task> send)
    {
        List<Task> requests = [];
        for (long ms = 0; ms < Seconds * 1000; ms++)
        {
            _clock.After(ms * VirtualClock.Millisecond, () => requests.AddRange(Enumerable.Range(0, perMillisecond).Select(_ => send())));
        }

        _clock.RunUntil(_clock.Now + ((Seconds + 11) * VirtualClock.Second));
        Assert.All(requests, request => Assert.True(request.IsCompleted));
        return requests;
    }

    private async Task<ShardReply> ServeAsync(uint group, byte[] batch)
    {
        bool isPage = PageQuery.Is(batch);
        if (isPage && PageQuery.IsSmall(batch))
        {
            return PageOf(valueBytes: 1, isLast: batch.AsSpan().IndexOf(Small.From.Span) >= 0);
        }

        _busyUntil = Math.Max(_busyUntil, _clock.Now) + (CallMs * VirtualClock.Millisecond);
        await Task.Delay(TimeSpan.FromMilliseconds((double)(_busyUntil - _clock.Now) / VirtualClock.Millisecond), _clock);
        return isPage ? LargePage : FakeGateway.Done(batch);
    }
}
