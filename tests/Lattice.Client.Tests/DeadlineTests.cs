using Lattice.Client.Core.Gateways;
using Lattice.Client.Core.Groups;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Threading;
using Lattice.Simulation.Library;
using Lattice.Simulation.Runtime;

namespace Lattice.Client.Tests;

/// <summary>Requests that reach their deadline. They run in virtual time, so a busy machine cannot reorder their timers.</summary>
public class DeadlineTests
{
    private static readonly Command Put = new([], [Operation.Put("a"u8.ToArray(), "value"u8.ToArray())]);

    private readonly VirtualClock _clock = new();
    private readonly LatticeClientOptions _options;

    public DeadlineTests() =>
        _options = new LatticeClientOptions
        {
            RequestTimeout = TimeSpan.FromMilliseconds(500),
            AttemptTimeout = TimeSpan.FromMilliseconds(50),
            Runtime = new SimulatedClientRuntime(_clock, new SeededRandom(1)),
        };

    [Fact]
    public void The_error_names_the_node_whose_connection_was_closed()
    {
        FakeGateway? gateway = null;
        gateway = new FakeGateway(3, (_, _) =>
        {
            gateway!.Node = 0;
            return Task.FromException<ShardReply>(new IOException("The connection to the node ended."));
        });
        GroupRouter router = Router(() =>
        {
            gateway.Node = 3;
            return gateway;
        });

        Exception? failure = Run(() =>
            new GroupReader(3, ReadConsistency.Linearizable, router, new PageLane(new TurnQueue(_options.Runtime.Time)), _options).GetAsync(
                "a"u8.ToArray(),
                known: null,
                default
            )
        );

        Assert.Contains("Node 3 did not answer", Assert.IsType<LatticeTimeoutException>(failure).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unanswered_write_times_out_with_an_unknown_outcome() =>
        Assert.IsType<LatticeTimeoutException>(Write(new FakeGateway(1, (_, _) => new TaskCompletionSource<ShardReply>().Task)));

    [Fact]
    public void A_group_without_a_leader_is_reported_as_unavailable_at_the_deadline()
    {
        FakeGateway gateway = Answering(() => new ShardReply { Status = ShardStatus.Unavailable, Message = "No leader." });

        Exception? failure = Write(gateway);
        Assert.NotEqual(0, gateway.NoLeaderReports);
        Assert.Contains("No leader.", Assert.IsType<LatticeUnavailableException>(failure).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Without_any_gateway_the_cluster_is_unavailable() =>
        Assert.Contains(
            "No gateway is connected",
            Assert.IsType<LatticeUnavailableException>(Write(null)).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData(ShardStatus.Unavailable)]
    [InlineData(ShardStatus.Overloaded)]
    [InlineData(ShardStatus.DiskFull)]
    public void A_write_with_one_unknown_attempt_is_never_reported_as_not_executed(ShardStatus later)
    {
        int calls = 0;
        Assert.IsType<LatticeTimeoutException>(
            Write(Answering(() => new ShardReply { Status = calls++ == 0 ? ShardStatus.OutcomeUnknown : later }))
        );
    }

    [Fact]
    public void An_unknown_outcome_does_not_also_say_that_nothing_was_done()
    {
        int calls = 0;
        var later = new ShardReply { Status = ShardStatus.Unavailable, Message = "Group 3 has no leader; nothing was done. Try again." };

        string message = Write(Answering(() => calls++ == 0 ? new ShardReply { Status = ShardStatus.OutcomeUnknown } : later))!.Message;

        Assert.StartsWith("Group 3 has no leader.", message, StringComparison.Ordinal);
        Assert.Contains("may have been applied", message, StringComparison.Ordinal);
        Assert.DoesNotMatch("nothing was done|Try again", message);
    }

    [Fact]
    public void A_commit_that_is_slower_than_an_attempt_is_acknowledged()
    {
        const int CommitMs = 70;
        FakeGateway? gateway = null;
        gateway = new FakeGateway(1, async (_, batch) =>
        {
            // A node gives up at the timeout of the request.
            int timeoutMs = gateway!.LastTimeoutMs;
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Min(timeoutMs, CommitMs)), _clock);
            return timeoutMs < CommitMs ? new ShardReply { Status = ShardStatus.OutcomeUnknown } : FakeGateway.Done(batch);
        });

        Assert.Null(Write(gateway));
        Assert.True(gateway.Calls.Count > 1);
    }

    [Fact]
    public void A_failed_session_start_is_retried_with_the_next_write()
    {
        IGateway? gateway = null;
        var writer = new GroupWriter(3, Router(() => gateway), _options);
        Assert.IsType<LatticeUnavailableException>(Run(() => writer.WriteAsync(Put, default)));
        gateway = new FakeGateway(1, (_, batch) => Task.FromResult(FakeGateway.Done(batch)));
        Assert.Null(Run(async () => Assert.Equal(CommandStatus.Done, (await writer.WriteAsync(Put, default)).Status)));
    }

    [Fact]
    public void A_queued_request_fails_at_its_own_deadline_and_is_not_sent_later()
    {
        FakeGateway gateway = Answering(() => new ShardReply { Status = ShardStatus.Unavailable });
        (_options.CallsPerGroup, _options.MaxBatchRequests) = (1, 1);
        var writer = new GroupWriter(3, Router(() => gateway), _options);

        Assert.Null(
            Run(() =>
                Task.WhenAll(
                    Enumerable.Range(0, 100).Select(_ => Assert.ThrowsAnyAsync<LatticeException>(() => writer.WriteAsync(Put, default)))
                )
            )
        );

        Assert.Single(gateway.Calls.Select(FakeGateway.FirstSequenceOf).Distinct());
    }

    private static FakeGateway Answering(Func<ShardReply> reply) => new(1, (_, _) => Task.FromResult(reply()));

    private GroupRouter Router(Func<IGateway?> choose) => new((_, _) => choose(), _options);

    private Exception? Write(IGateway? gateway) => Run(() => new GroupWriter(3, Router(() => gateway), _options).WriteAsync(Put, default));

    /// <summary>Runs a request, which has to end within twice its timeout. Returns its exception.</summary>
    private Exception? Run(Func<Task> request)
    {
        Task? running = null;
        _clock.After(0, () => running = request());
        Assert.True(_clock.RunUntil(_clock.Now + VirtualClock.Second, () => running is { IsCompleted: true }));
        return running!.Exception?.InnerException;
    }
}
