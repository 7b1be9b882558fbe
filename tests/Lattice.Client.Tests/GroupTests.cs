using System.Text;
using Lattice.Client.Core.Gateways;
using Lattice.Client.Core.Groups;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Wire;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Threading;

namespace Lattice.Client.Tests;

/// <summary>Routing, batching, sessions and scans, with gateways whose replies the test sets.</summary>
public class GroupTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task An_unanswered_batch_is_retried_unchanged_through_another_gateway()
    {
        var silent = new FakeGateway(1, (_, _) => new TaskCompletionSource<ShardReply>().Task);
        var working = new FakeGateway(2, (_, batch) => Task.FromResult(FakeGateway.Done(batch)));
        LatticeClientOptions options = Options(attemptMs: 50);
        var writer = new GroupWriter(3, new GroupRouter((_, not) => not == silent ? working : silent, options), options);
        CommandResult result = await writer.WriteAsync(Put("a"), default).WaitAsync(Timeout);
        Assert.Equal(CommandStatus.Done, result.Status);
        Assert.Equal(Assert.Single(silent.Calls), Assert.Single(working.Calls));
        Assert.Equal(1, silent.Failures);
    }

    [Fact]
    public async Task An_attempt_does_not_time_out_while_its_connection_transfers_data()
    {
        var answer = new TaskCompletionSource<ShardReply>();
        FakeGateway? gateway = null;
        int looks = 0;
        gateway = new FakeGateway(1, (_, _) => answer.Task)
        {
            Activity = () =>
            {
                if (++looks == 3)
                {
                    answer.TrySetResult(FakeGateway.Done(gateway!.Calls.First()));
                }

                return Environment.TickCount64;
            },
        };

        await Writer(gateway, Options(attemptMs: 50)).WriteAsync(Put("a"), default).WaitAsync(Timeout);

        Assert.Single(gateway.Calls);
        Assert.Equal(0, gateway.Failures);
    }

    [Fact]
    public async Task An_attempt_has_a_longer_timeout_for_a_large_request_and_after_an_unanswered_one()
    {
        var silent = new FakeGateway(1, (_, _) => new TaskCompletionSource<ShardReply>().Task);
        var time = new AttemptTimeout(TimeSpan.FromMilliseconds(20));

        await Assert.ThrowsAsync<TimeoutException>(() => time.WaitAsync(new TaskCompletionSource<int>().Task, silent, default));

        Assert.Equal(TimeSpan.FromMilliseconds(40), time.Current);
        Assert.Equal(TimeSpan.FromSeconds(3), new AttemptTimeout(TimeSpan.FromSeconds(1), bytes: 1 << 20).Current);
    }

    [Fact]
    public async Task The_leader_is_asked_next()
    {
        var preferred = new List<int>();
        var gateway = new FakeGateway(1, (_, batch) => Task.FromResult(
                new ShardReply
                {
                    Status = ShardStatus.Ok,
                    Payload = FakeGateway.Done(batch).Payload,
                    Leader = 2,
                }
            ));
        LatticeClientOptions options = Options();
        var writer = new GroupWriter(
            3,
            new GroupRouter(
                (node, _) =>
                {
                    preferred.Add(node);
                    return gateway;
                },
                options
            ),
            options
        );
        await writer.WriteAsync(Put("a"), default);
        await writer.WriteAsync(Put("b"), default);

        // Before the first write the client asks the group for its applied index.
        Assert.Equal([0, 0, 2], preferred);
    }

    [Fact]
    public async Task A_node_that_shuts_down_gets_no_more_requests()
    {
        var stopping = new FakeGateway(1, (_, _) => Task.FromResult(new ShardReply { Status = ShardStatus.ShuttingDown }));
        var working = new FakeGateway(2, (_, batch) => Task.FromResult(FakeGateway.Done(batch)));
        LatticeClientOptions options = Options();
        var writer = new GroupWriter(3, new GroupRouter((_, _) => stopping.IsStopping ? working : stopping, options), options);
        await writer.WriteAsync(Put("a"), default).WaitAsync(Timeout);
        Assert.Single(stopping.Calls);
        Assert.Equal(0, stopping.Failures);
    }

    [Fact]
    public async Task A_node_without_a_known_leader_is_not_retried_at_once()
    {
        var cutOff = new FakeGateway(1, (_, _) => Task.FromResult(new ShardReply { Status = ShardStatus.Unavailable }));
        var working = new FakeGateway(2, (_, batch) => Task.FromResult(FakeGateway.Done(batch)));
        LatticeClientOptions options = Options();
        var writer = new GroupWriter(3, new GroupRouter((_, not) => ReferenceEquals(not, cutOff) ? working : cutOff, options), options);

        await writer.WriteAsync(Put("a"), default).WaitAsync(Timeout);

        Assert.Single(cutOff.Calls);
    }

    [Fact]
    public async Task A_batch_that_hangs_keeps_its_session_while_later_batches_let_the_group_forget_their_results()
    {
        var first = new TaskCompletionSource<ShardReply>();
        var gateway = new FakeGateway(1, (_, batch) =>
            FakeGateway.BeganOf(batch) == 1 ? first.Task : Task.FromResult(FakeGateway.Done(batch))
        );
        LatticeClientOptions options = Options(attemptMs: 20_000);
        (options.MaxBatchRequests, options.CallsPerGroup) = (1, 2);
        GroupWriter writer = Writer(gateway, options);
        Task<CommandResult> oldest = writer.WriteAsync(Put("a"), default);
        await writer.WriteAsync(Put("b"), default).WaitAsync(Timeout);
        await writer.WriteAsync(Put("c"), default).WaitAsync(Timeout);
        first.SetResult(FakeGateway.Done(gateway.Calls.First()));
        await oldest.WaitAsync(Timeout);

        Assert.Equal([1UL, 2UL, 2UL], gateway.Calls.Select(FakeGateway.BeganOf));
        Assert.Equal([1UL, 1UL, 2UL], gateway.Calls.Select(FakeGateway.LowestOf));
    }

    [Fact]
    public async Task Requests_that_arrive_during_a_call_form_one_batch()
    {
        var hold = new TaskCompletionSource();
        var gateway = new FakeGateway(1, async (_, batch) =>
        {
            await hold.Task;
            return FakeGateway.Done(batch);
        });
        GroupWriter writer = Writer(gateway, Options(attemptMs: 20_000));
        Task<CommandResult>[] writes = [.. Enumerable.Range(0, 52).Select(i => writer.WriteAsync(Put($"k{i}"), default))];
        Assert.Single(gateway.Calls);
        hold.SetResult();
        CommandResult[] results = await Task.WhenAll(writes).WaitAsync(Timeout);
        Assert.Equal([1, 51], gateway.Calls.Select(FakeGateway.CountOf));
        Assert.Equal(Enumerable.Range(1, 52).Select(i => (ulong)i), results.Select(r => r.Revision));
    }

    [Fact]
    public async Task The_requests_and_bytes_of_a_batch_are_limited()
    {
        var hold = new TaskCompletionSource();
        var gateway = new FakeGateway(1, async (_, batch) =>
        {
            await hold.Task;
            return FakeGateway.Done(batch);
        });
        LatticeClientOptions options = Options(attemptMs: 20_000);
        options.CallsPerGroup = 1;
        options.MaxBatchRequests = 10;
        options.MaxBatchBytes = 4 * WriteBatch.SizeOf(Put("k"));
        GroupWriter writer = Writer(gateway, options);
        Task<CommandResult>[] writes = [.. Enumerable.Range(0, 9).Select(_ => writer.WriteAsync(Put("k"), default))];
        hold.SetResult();
        await Task.WhenAll(writes).WaitAsync(Timeout);
        Assert.Equal([1, 4, 4], gateway.Calls.Select(FakeGateway.CountOf));
    }

    [Theory]
    [InlineData(3, 1000)]
    [InlineData(1000, 30)]
    public async Task A_second_concurrent_call_starts_only_with_a_full_batch(int mostRequests, int mostBytes)
    {
        LatticeClientOptions options = Options();
        options.MaxBatchRequests = mostRequests;
        options.MaxBatchBytes = mostBytes;
        var hold = new TaskCompletionSource();
        var sent = new List<int>();
        var queue = new BatchQueue<int>(
            options,
            _ => 10,
            batch =>
            {
                sent.Add(batch.Count);
                return hold.Task;
            }
        );
        for (int i = 0; i < 3; i++)
        {
            await queue.AddAsync(i, default);
        }

        Assert.Equal([1], sent);
        await queue.AddAsync(3, default);
        Assert.Equal([1, 3], sent);
        hold.SetResult();
    }

    [Fact]
    public async Task A_full_queue_delays_further_requests_and_then_refuses_them()
    {
        BatchQueue<int> queue = await FullQueueAsync(requestMs: 100);

        await Assert.ThrowsAsync<LatticeOverloadedException>(async () => await queue.AddAsync(4, default)).WaitAsync(Timeout);
    }

    [Fact]
    public async Task A_request_that_waits_for_a_full_queue_can_be_cancelled()
    {
        BatchQueue<int> queue = await FullQueueAsync(requestMs: 60_000);
        using var cancelled = new CancellationTokenSource();
        Task waits = queue.AddAsync(4, cancelled.Token).AsTask();
        Assert.False(waits.IsCompleted);

        await cancelled.CancelAsync().WaitAsync(Timeout);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waits).WaitAsync(Timeout);
    }

    /// <summary>A queue with one unanswered request in flight and two waiting, which is the maximum.</summary>
    private static async Task<BatchQueue<int>> FullQueueAsync(int requestMs)
    {
        LatticeClientOptions options = Options(requestMs: requestMs);
        options.CallsPerGroup = 1;
        options.MaxWaitingRequests = 2;
        var queue = new BatchQueue<int>(options, _ => 1, _ => new TaskCompletionSource().Task);
        for (int i = 1; i <= 3; i++)
        {
            await queue.AddAsync(i, default).AsTask().WaitAsync(Timeout);
        }

        return queue;
    }

    [Fact]
    public async Task A_write_with_an_unknown_outcome_keeps_it_when_a_node_then_rejects_the_client()
    {
        int calls = 0;
        var refusal = new LatticeAccessException(AccessRefusal.TokenRevoked, "The token was revoked.");
        var gateway = new FakeGateway(1, (_, _) =>
            calls++ == 0 ? Task.FromResult(new ShardReply { Status = ShardStatus.OutcomeUnknown }) : Task.FromException<ShardReply>(refusal)
        );
        LatticeTimeoutException told = await Assert
            .ThrowsAsync<LatticeTimeoutException>(() => Writer(gateway, Options()).WriteAsync(Put("a"), default))
            .WaitAsync(Timeout);
        Assert.Same(refusal, told.InnerException);

        await Assert.ThrowsAsync<LatticeAccessException>(() => Writer(gateway, Options()).WriteAsync(Put("a"), default)).WaitAsync(Timeout);
    }

    [Fact]
    public async Task A_client_with_an_expired_session_writes_in_a_new_one()
    {
        var gateway = new FakeGateway(1, (_, batch) =>
            Task.FromResult(FakeGateway.BeganOf(batch) == 1 ? FakeGateway.SessionForgotten(batch) : FakeGateway.Done(batch))
        );
        GroupWriter writer = Writer(gateway, Options());
        await writer.WriteAsync(Put("a"), default).WaitAsync(Timeout);
        await writer.WriteAsync(Put("b"), default).WaitAsync(Timeout);
        Assert.Equal([1UL, 2, 2], gateway.Calls.Select(FakeGateway.BeganOf));
        Assert.Equal([1UL, 1, 2], gateway.Calls.Select(FakeGateway.FirstSequenceOf));
    }

    [Fact]
    public async Task A_write_sent_before_its_session_expired_has_an_unknown_outcome()
    {
        int calls = 0;
        var gateway = new FakeGateway(1, (_, batch) =>
            Task.FromResult(calls++ == 0 ? new ShardReply { Status = ShardStatus.OutcomeUnknown } : FakeGateway.SessionForgotten(batch))
        );
        LatticeTimeoutException told = await Assert
            .ThrowsAsync<LatticeTimeoutException>(() => Writer(gateway, Options()).WriteAsync(Put("a"), default))
            .WaitAsync(Timeout);
        Assert.Contains("may have been applied", told.Message, StringComparison.Ordinal);
        Assert.Equal(2, gateway.Calls.Count);
    }

    [Fact]
    public async Task A_malformed_request_is_refused()
    {
        var gateway = new FakeGateway(1, (_, _) =>
            Task.FromResult(new ShardReply { Status = ShardStatus.Malformed, Message = "Not a batch." })
        );
        LatticeRequestException e = await Assert
            .ThrowsAsync<LatticeRequestException>(() => Writer(gateway, Options()).WriteAsync(Put("a"), default))
            .WaitAsync(Timeout);
        Assert.Equal(RefusalReason.Malformed, e.Reason);
        Assert.Single(gateway.Calls);
    }

    [Fact]
    public async Task An_unencodable_request_is_refused_before_it_joins_a_batch()
    {
        var gateway = new FakeGateway(1, (_, batch) => Task.FromResult(FakeGateway.Done(batch)));
        GroupWriter writer = Writer(gateway, Options());
        byte[] key = new byte[70_000];
        LatticeRequestException tooLong = await Assert.ThrowsAsync<LatticeRequestException>(() =>
            writer.WriteAsync(new Command([], [Operation.Delete(key)]), default)
        );
        Assert.Equal(RefusalReason.KeyTooLarge, tooLong.Reason);
        LatticeRequestException tooMuch = await Assert.ThrowsAsync<LatticeRequestException>(() =>
            writer.WriteAsync(new Command([], [.. Enumerable.Repeat(Operation.Get(B("a")), 256)]), default)
        );
        Assert.Equal(RefusalReason.TransactionTooLarge, tooMuch.Reason);
        LatticeRequestException empty = await Assert.ThrowsAsync<LatticeRequestException>(() =>
            writer.WriteAsync(new Command([], [default]), default)
        );
        Assert.Equal(RefusalReason.Malformed, empty.Reason);
        Assert.Empty(gateway.Calls);
    }

    [Fact]
    public async Task A_refused_get_does_not_fail_the_others_of_its_batch()
    {
        using var groups = new ServerGroups(1);
        groups.Put(0, "here", "yes");
        var hold = new TaskCompletionSource();
        LatticeClientOptions options = Options(attemptMs: 20_000);
        options.CallsPerGroup = 1;
        var gateway = new FakeGateway(1, async (group, query) =>
        {
            await hold.Task;
            return groups.Answer(group, query);
        });
        GroupReader reader = Reader(0, gateway, options);
        Task<LatticeRecord?> first = reader.GetAsync(B("here"), known: null, default);
        Task<LatticeRecord?> refused = reader.GetAsync(new byte[5000], known: null, default);
        Task<LatticeRecord?> good = reader.GetAsync(B("here"), known: null, default);
        hold.SetResult();
        Assert.Equal("yes", (await first.WaitAsync(Timeout))?.Text);
        Assert.Equal("yes", (await good.WaitAsync(Timeout))?.Text);
        Assert.Equal(RefusalReason.KeyTooLarge, (await Assert.ThrowsAsync<QueryRefusedException>(() => refused.WaitAsync(Timeout))).Reason);
    }

    [Fact]
    public async Task A_get_with_an_unreadable_result_does_not_fail_the_others_of_its_batch()
    {
        using var groups = new ServerGroups(1);
        string[] keys = [.. Enumerable.Range(0, 20).Select(i => $"key-{i}")];
        foreach (string key in keys)
        {
            groups.Put(0, key, key);
        }

        var hold = new TaskCompletionSource();
        LatticeClientOptions options = Options(attemptMs: 20_000);
        options.CallsPerGroup = 1;
        var gateway = new FakeGateway(1, async (group, query) =>
        {
            await hold.Task;
            ShardReply reply = groups.Answer(group, query);
            return query.AsSpan().IndexOf("key-7"u8) < 0
                ? reply
                : new ShardReply { Status = ShardStatus.Ok, Payload = reply.Payload[..^1] };
        });
        GroupReader reader = Reader(0, gateway, options);
        Task<LatticeRecord?>[] reads = [.. keys.Select(key => reader.GetAsync(B(key), known: null, default))];
        hold.SetResult();

        await Assert.ThrowsAsync<WireFormatException>(() => reads[7].WaitAsync(Timeout));
        foreach (int i in Enumerable.Range(0, keys.Length).Where(i => i != 7))
        {
            Assert.Equal(keys[i], (await reads[i].WaitAsync(Timeout))!.Text);
        }
    }

    [Fact]
    public async Task A_scan_over_several_groups_and_pages_returns_every_record_once_in_key_order()
    {
        const int Groups = 3;
        using var groups = new ServerGroups(Groups);
        string[] keys = [.. Enumerable.Range(0, 60).Select(i => $"key-{i:00}")];
        for (int i = 0; i < keys.Length; i++)
        {
            // Uneven: one group has most records, another none.
            groups.Put(i % 5 == 0 ? 0u : 1u, keys[i], $"v{i}");
        }

        var gateway = new FakeGateway(1, (group, query) => Task.FromResult(groups.Answer(group, query)));
        GroupReader[] readers = [.. Enumerable.Range(0, Groups).Select(g => Reader((uint)g, gateway, Options()))];
        Topology topology = groups.Topology;
        Assert.Equal(keys, await ScanAsync(new MergedScan(topology, group => readers[group], new(default, default, 0, false))));
        Assert.True(gateway.Calls.Count > 2 * Groups, "Pages are small here, so there have to be many.");
        Assert.Equal(
            keys[10..20],
            await ScanAsync(new MergedScan(topology, group => readers[group], new(B("key-10"), B("key-20"), 0, true)))
        );
    }

    [Fact]
    public async Task A_short_list_takes_only_a_share_from_each_group_and_more_from_a_group_that_has_all_its_records()
    {
        const int Groups = 16;
        using var groups = new ServerGroups(Groups);
        string[] keys = [.. Enumerable.Range(0, 32).Select(i => $"key-{i:00}")];
        Array.ForEach(keys, key => groups.Put(3, key, "value"));
        var gateway = new FakeGateway(1, (group, query) => Task.FromResult(groups.Answer(group, query)));
        Topology topology = groups.Topology;

        Assert.Equal(
            keys,
            await ScanAsync(new MergedScan(topology, group => Reader(group, gateway, Options()), new(default, default, 32, false)))
        );

        uint[] limits = [.. gateway.Calls.Select(LimitOf)];
        Assert.All(limits[..Groups], limit => Assert.InRange(limit, 3U, 8U));
        Assert.Equal(32U, limits[Groups]);

        // A scan ends with its limit of records, its limit of bytes, and a flag.
        static uint LimitOf(byte[] scan) => System.Buffers.Binary.BinaryPrimitives.ReadUInt32LittleEndian(scan.AsSpan()[^9..]);
    }

    private static async Task<List<string>> ScanAsync(MergedScan scan)
    {
        var keys = new List<string>();
        while (await scan.NextAsync(default) is { } record)
        {
            keys.Add(Encoding.UTF8.GetString(record.Key.Span));
        }

        return keys;
    }

    private static byte[] B(string text) => Encoding.UTF8.GetBytes(text);

    private static Command Put(string key) => new([], [Operation.Put(B(key), B("value"))]);

    private static LatticeClientOptions Options(int requestMs = 20_000, int attemptMs = 5000) =>
        new() { RequestTimeout = TimeSpan.FromMilliseconds(requestMs), AttemptTimeout = TimeSpan.FromMilliseconds(attemptMs) };

    private static GroupWriter Writer(FakeGateway gateway, LatticeClientOptions options) =>
        new(3, new GroupRouter((_, _) => gateway, options), options);

    private static GroupReader Reader(uint group, FakeGateway gateway, LatticeClientOptions options) =>
        new(
            group,
            ReadConsistency.Linearizable,
            new GroupRouter((_, _) => (IGateway)gateway, options),
            new PageLane(new TurnQueue(TimeProvider.System)),
            options
        );

    /// <summary>Groups of real state machines with small pages, on one RocksDB.</summary>
    private sealed class ServerGroups : IDisposable
    {
        private readonly TestFolder _folder = new();
        private readonly RocksDbEngine _engine;
        private readonly StateMachine[] _machines;
        private readonly uint[] _owners;

        public ServerGroups(int count)
        {
            _engine = RocksDbEngine.Open(_folder.Path, new RocksDbOptions());
            _owners = [.. Enumerable.Range(0, SlotHash.Slots).Select(slot => (uint)(slot * count / SlotHash.Slots))];
            _machines = [.. Enumerable.Range(0, count).Select(group => Create((uint)group))];

            StateMachine Create(uint group) =>
                new(_engine, group, new StateLimits { MaxScanRecords = 7 }, new RecordCache(10), slot => _owners[slot] == group);
        }

        public Topology Topology =>
            new(new ClusterTopology { Name = "", Slots = [.. _owners.Select((group, slot) => new SlotRun(slot, group))] });

        /// <summary>Gives the key's slot to the group, and stores the record there.</summary>
        public void Put(uint group, string key, string value)
        {
            _owners[SlotHash.SlotOf(B(key))] = group;
            StateMachine machine = _machines[group];
            byte[] batch = WriteBatch.Encode([new Command([], [Operation.Put(B(key), B(value))])]);
            machine.Apply([new Entry(machine.Applied.Index + 1, 1, EntryKind.Command, EntryPayload.Encode(1, [batch]))]);
        }

        public ShardReply Answer(uint group, byte[] query)
        {
            lock (_engine)
            {
                return new ShardReply { Status = ShardStatus.Ok, Payload = _machines[group].Query(query) };
            }
        }

        public void Dispose()
        {
            _engine.Dispose();
            _folder.Dispose();
        }
    }
}
