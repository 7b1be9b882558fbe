using System.Text;
using Lattice.Core.Commands;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Node.Routing;
using Lattice.Protocol;
using Lattice.Protocol.Threading;

namespace Lattice.Cluster.Tests.Grains;

/// <summary>Forwards writes to the leader of their group, and reports their outcome when the leader is lost.</summary>
public sealed class LeaderRouterTests
{
    private const uint Group = 3;
    private const int Self = 1;

    private static readonly TimeSpan Long = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(150);
    private static readonly byte[] Plain = Batch(client: 0, sequence: 0);
    private static readonly byte[] Repeatable = Batch(client: 7, sequence: 1);

    private readonly ScriptedShards _shards = new();

    [Fact]
    public async Task A_local_leader_executes_the_write()
    {
        _shards.SetLeader(Self);
        _shards.OnLocal = () => Task.FromResult(Ok("local"));

        Assert.Equal("local", Text(await WriteAsync(Plain, Long)));
        Assert.Empty(_shards.Forwarded);
    }

    [Fact]
    public async Task A_write_is_forwarded_to_a_remote_leader()
    {
        _shards.SetLeader(2);
        _shards.OnForward = _ => Task.FromResult(Ok("remote"));

        Assert.Equal("remote", Text(await WriteAsync(Plain, Long)));
        Assert.Equal([2], _shards.Forwarded);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_write_of_the_node_is_repeated_until_any_attempt_is_answered(int answered)
    {
        var answer = new TaskCompletionSource<ShardReply>();
        int asked = 0;
        _shards.SetLeader(2);
        _shards.OnForward = _ =>
        {
            if (++asked == 3)
            {
                answer.SetResult(Ok("answered"));
            }

            return asked == answered ? answer.Task : Unanswered();
        };

        Assert.Equal("answered", Text(await Forwarder().WriteRepeatedlyAsync(Group, Plain, TimeProvider.System, Short, Long)));
    }

    [Fact]
    public async Task A_write_waits_for_a_leader()
    {
        Task<ShardReply> write = WriteAsync(Plain, Long);
        _shards.OnForward = _ => Task.FromResult(Ok("found"));
        Assert.False(write.IsCompleted);

        _shards.SetLeader(2);

        Assert.Equal("found", Text(await write));
    }

    [Fact]
    public async Task A_write_without_a_leader_fails_at_its_deadline_as_not_executed()
    {
        Assert.Equal(ShardStatus.Unavailable, (await WriteAsync(Repeatable, Short)).Status);
    }

    [Fact]
    public async Task A_node_that_denies_leadership_is_retried_until_it_leads()
    {
        int asked = 0;
        _shards.SetLeader(2);
        _shards.OnForward = _ => Task.FromResult(++asked < 3 ? Status(ShardStatus.Unavailable) : Ok("at last"));

        Assert.Equal("at last", Text(await WriteAsync(Plain, Long)));
    }

    [Fact]
    public async Task A_call_to_a_lost_leader_is_retried_at_once_with_the_next_one()
    {
        _shards.SetLeader(2);
        _shards.OnForward = to => to == 2 ? Unanswered() : Task.FromResult(Ok("next"));
        Task<ShardReply> write = WriteAsync(Repeatable, Long);
        await Eventually.HoldsAsync(() => _shards.Forwarded.Count == 1, Long, "the write is under way");

        _shards.SetLeader(0);
        _shards.SetLeader(3);

        Assert.Equal("next", Text(await write.WaitAsync(TimeSpan.FromSeconds(2))));
        Assert.Equal([2, 3], _shards.Forwarded);
    }

    [Fact]
    public async Task A_write_without_a_session_is_not_retried()
    {
        _shards.SetLeader(2);
        _shards.OnForward = _ => Unanswered();
        Task<ShardReply> write = WriteAsync(Plain, Long);
        await Eventually.HoldsAsync(() => _shards.Forwarded.Count == 1, Long, "the write is under way");

        _shards.SetLeader(3);

        Assert.Equal(ShardStatus.OutcomeUnknown, (await write).Status);
        Assert.Equal([2], _shards.Forwarded);
    }

    [Fact]
    public async Task A_command_without_a_sequence_is_not_retried()
    {
        _shards.SetLeader(2);
        _shards.OnForward = _ => Task.FromResult(Status(ShardStatus.OutcomeUnknown));

        Assert.Equal(ShardStatus.OutcomeUnknown, (await WriteAsync(Batch(client: 7, sequence: 0), Long)).Status);
        Assert.Equal([2], _shards.Forwarded);
    }

    [Theory]
    [InlineData(ShardStatus.Unavailable)]
    [InlineData(ShardStatus.Overloaded)]
    [InlineData(ShardStatus.DiskFull)]
    [InlineData(ShardStatus.NoSuchGroup)]
    public async Task An_unknown_outcome_is_never_reported_as_not_executed_after_a_later_attempt(ShardStatus later)
    {
        int asked = 0;
        _shards.SetLeader(2);
        _shards.OnForward = _ => Task.FromResult(Status(++asked == 1 ? ShardStatus.OutcomeUnknown : later));

        Assert.Equal(ShardStatus.OutcomeUnknown, (await WriteAsync(Repeatable, Short)).Status);
    }

    [Fact]
    public async Task An_unknown_outcome_stays_unknown_when_the_next_leader_has_expired_the_session()
    {
        var refusal = new WireWriter();
        refusal.U8(WriteBatch.Version);
        refusal.U32(1);
        WriteResult.WriteRefusal(refusal, 5, RefusalReason.SessionForgotten, "It may have been done before.");
        int asked = 0;
        _shards.SetLeader(2);
        _shards.OnForward = _ =>
            Task.FromResult(
                ++asked == 1 ? Status(ShardStatus.OutcomeUnknown) : new ShardReply { Status = ShardStatus.Ok, Payload = refusal.ToArray() }
            );

        Assert.Equal(ShardStatus.OutcomeUnknown, (await WriteAsync(Repeatable, Long)).Status);
    }

    [Fact]
    public async Task A_call_that_fails_in_Orleans_has_an_unknown_outcome()
    {
        _shards.SetLeader(2);
        _shards.OnForward = _ => Task.FromException<ShardReply>(new TimeoutException("No answer."));

        Assert.Equal(ShardStatus.OutcomeUnknown, (await WriteAsync(Plain, Long)).Status);
    }

    [Fact]
    public async Task An_unresponsive_leader_is_awaited_until_the_deadline()
    {
        _shards.SetLeader(2);
        _shards.OnForward = _ => Unanswered();

        Assert.Equal(ShardStatus.OutcomeUnknown, (await WriteAsync(Plain, Short)).Status);
    }

    [Fact]
    public async Task A_hanging_disk_does_not_delay_the_caller_beyond_its_deadline()
    {
        _shards.SetLeader(Self);
        _shards.OnLocal = Unanswered;

        Assert.Equal(ShardStatus.OutcomeUnknown, (await WriteAsync(Plain, Short)).Status);
    }

    [Fact]
    public async Task A_write_to_an_unreachable_leader_was_not_executed()
    {
        _shards.SetLeader(2);
        _shards.Reachable = false;

        Assert.Equal(ShardStatus.Unavailable, (await WriteAsync(Plain, Short)).Status);
    }

    [Fact]
    public async Task A_leader_that_shuts_down_sends_callers_to_another_gateway()
    {
        _shards.SetLeader(Self);
        _shards.OnLocal = () => Task.FromResult(Status(ShardStatus.ShuttingDown));

        Assert.Equal(ShardStatus.ShuttingDown, (await WriteAsync(Plain, Long)).Status);
    }

    [Fact]
    public async Task Writes_follow_a_stopping_leader_to_the_next_one()
    {
        _shards.SetLeader(2);
        _shards.OnForward = to =>
        {
            if (to == 2)
            {
                _shards.SetLeader(3);
                return Task.FromResult(Status(ShardStatus.ShuttingDown));
            }

            return Task.FromResult(Ok("next"));
        };

        Assert.Equal("next", Text(await WriteAsync(Plain, Long)));
    }

    [Fact]
    public async Task The_number_of_waiting_writes_is_limited()
    {
        LeaderRouter forwarder = Forwarder();
        var waiting = new List<Task<ShardReply>>();
        Task<ShardReply> refused;
        do
        {
            refused = forwarder.WriteAsync(Group, Plain, new RetryTimer(TimeProvider.System, Long));
            waiting.Add(refused);
        } while (!refused.IsCompleted && waiting.Count <= 1_000_000);

        Assert.Equal(ShardStatus.Overloaded, (await refused).Status);
        _shards.OnLocal = () => Task.FromResult(Ok("room again"));
        _shards.SetLeader(Self);
        Assert.All((await Task.WhenAll(waiting.SkipLast(1))).Take(10), reply => Assert.Equal(ShardStatus.Ok, reply.Status));
        Assert.Equal(ShardStatus.Ok, (await forwarder.WriteAsync(Group, Plain, new RetryTimer(TimeProvider.System, Long))).Status);
    }

    private static byte[] Batch(ulong client, ulong sequence) =>
        new WriteBatchBuilder(client, lowest: 1).Command(sequence).Put("key"u8, "value"u8).Build();

    private static Task<ShardReply> Unanswered() => new TaskCompletionSource<ShardReply>().Task;

    private static ShardReply Ok(string text) => new() { Status = ShardStatus.Ok, Payload = Encoding.UTF8.GetBytes(text) };

    private static ShardReply Status(ShardStatus status) => new() { Status = status };

    private static string Text(ShardReply reply)
    {
        Assert.Equal(ShardStatus.Ok, reply.Status);
        return Encoding.UTF8.GetString(reply.Payload.Span);
    }

    private LeaderRouter Forwarder() => new(Self, _shards);

    private Task<ShardReply> WriteAsync(byte[] batch, TimeSpan timeout) =>
        Forwarder().WriteAsync(Group, batch, new RetryTimer(TimeProvider.System, timeout));

    /// <summary>A node whose leaders and replies the test sets.</summary>
    private sealed class ScriptedShards : IGroupRoutes
    {
        private readonly Lock _gate = new();
        private readonly List<int> _forwarded = [];
        private TaskCompletionSource _change = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _leader;

        public Func<Task<ShardReply>> OnLocal { get; set; } = Unanswered;

        public Func<int, Task<ShardReply>> OnForward { get; set; } = _ => Unanswered();

        public bool Reachable { get; set; } = true;

        public List<int> Forwarded
        {
            get
            {
                lock (_gate)
                {
                    return [.. _forwarded];
                }
            }
        }

        public void SetLeader(int node)
        {
            lock (_gate)
            {
                _leader = node;
                _change.SetResult();
                _change = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }

        public int LeaderOf(uint group)
        {
            lock (_gate)
            {
                return _leader;
            }
        }

        public Task LeaderChange(uint group, int known)
        {
            lock (_gate)
            {
                return _leader == known ? _change.Task : Task.CompletedTask;
            }
        }

        public Task<ShardReply> WriteAsync(uint group, ReadOnlyMemory<byte> batch) => OnLocal();

        public Task<ShardReply?> QueryAsync(int leader, uint group, ReadOnlyMemory<byte> batch, bool isLinearizable, RetryTimer retry) =>
            throw new NotSupportedException();

        public ValueTask<ShardReply>? Forward(int to, uint group, ReadOnlyMemory<byte> batch)
        {
            if (!Reachable)
            {
                return null;
            }

            lock (_gate)
            {
                _forwarded.Add(to);
            }

            return new ValueTask<ShardReply>(OnForward(to));
        }
    }
}
