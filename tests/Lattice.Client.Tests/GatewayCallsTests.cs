using Lattice.Client.Core.Gateways;
using Lattice.Grains.Access;
using Lattice.Protocol.Calls;

namespace Lattice.Client.Tests;

public sealed class GatewayCallsTests
{
    private readonly FakeGateway _first = new(1, (_, _) => throw new NotSupportedException());
    private readonly FakeGateway _second = new(2, (_, _) => throw new NotSupportedException());

    private readonly LatticeClientOptions _options = new()
    {
        AttemptTimeout = TimeSpan.FromMilliseconds(20),
        RequestTimeout = TimeSpan.FromSeconds(2),
    };

    [Fact]
    public async Task A_silent_node_does_not_make_a_fault_be_injected_twice()
    {
        var calls = new GatewayCalls(new Pool(_first, _second), _options);

        await Assert.ThrowsAsync<LatticeTimeoutException>(() =>
            calls.CallOnceAsync(AdminCalls.Drill, new DrillArguments(1, "cache", 1, "test"), default)
        );
        Assert.Equal(1, _first.GrainCallCount + _second.GrainCallCount);
    }

    [Fact]
    public async Task Another_node_is_asked_for_the_status_if_one_is_silent()
    {
        var calls = new GatewayCalls(new Pool(_first, _second), _options);

        await Assert.ThrowsAsync<LatticeUnavailableException>(() => calls.CallAsync(AdminCalls.Status, new StatusArguments(100), default));
        Assert.NotEqual(0, _first.GrainCallCount);
        Assert.NotEqual(0, _second.GrainCallCount);
    }

    [Fact]
    public async Task A_backup_asks_its_own_node_first_because_another_may_not_know_that_node()
    {
        _options.AttemptTimeout = TimeSpan.FromMinutes(1);
        var client = new LatticeAdminClient(new GatewayCalls(new Pool(_first, _second), _options));
        using var stop = new CancellationTokenSource();

        Task calls = Task.WhenAll(
            client.OpenBackupAsync(2, Guid.Empty, "test", stop.Token),
            client.OpenGroupBackupAsync(2, Guid.Empty, "test", [1], stop.Token),
            client.ReadBackupAsync(2, Guid.Empty, 0, stop.Token),
            client.CloseBackupAsync(2, Guid.Empty, isWhole: true, stop.Token)
        );
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => calls);
        Assert.Equal((0, 4), (_first.GrainCallCount, _second.GrainCallCount));
    }

    [Theory]
    [InlineData(TokenOutcome.WasRevoked)]
    [InlineData(TokenOutcome.Refused)]
    public async Task A_slow_change_of_a_token_is_not_reported_by_the_attempt_that_finds_it_done(TokenOutcome ofSecond)
    {
        _options.RequestTimeout = TimeSpan.FromMinutes(1);
        var client = new LatticeAdminClient(new GatewayCalls(new Pool(_first, _second), _options));
        _second.GrainAnswer.SetResult(new TokenReply { Outcome = ofSecond });

        Task<TokenReply> change =
            ofSecond == TokenOutcome.WasRevoked
                ? client.RevokeTokenAsync("shop", "test")
                : client.UpdateTokenAsync(new TokenChange("shop") { Remove = ["catalog/"] }, "test");
        await Eventually.HoldsAsync(() => _second.AnswerCount > 0, _options.RequestTimeout, "the second node has answered");
        _first.GrainAnswer.SetResult(new TokenReply { UnconfirmedNodes = [3] });

        TokenReply reply = await change;
        Assert.Equal(TokenOutcome.Done, reply.Outcome);
        Assert.Equal([3], reply.UnconfirmedNodes);
    }

    [Fact]
    public async Task A_refused_change_of_a_token_is_reported_although_the_node_that_was_asked_first_hangs()
    {
        var client = new LatticeAdminClient(new GatewayCalls(new Pool(_first, _second), _options));
        _second.GrainAnswer.SetResult(new TokenReply { Outcome = TokenOutcome.NotFound });

        LatticeAdminException refused = await Assert.ThrowsAsync<LatticeAdminException>(() => client.RevokeTokenAsync("nobody", "test"));

        Assert.Equal((TokenOutcome.NotFound, 1), (refused.Outcome, _first.GrainCallCount));
    }

    private sealed class Pool(FakeGateway first, FakeGateway second) : IGatewayPool
    {
        public IEnumerable<NodeGateway> Connected => [];

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;

        public bool IsDisposed => false;

        public bool IsStarted => true;

        public LatticeAccessException? Refusal => null;

        public Task ConnectAsync(CancellationToken cancellation) => Task.CompletedTask;

        public IGateway? Choose(int preferred, IGateway? not) => not == first || (not is null && preferred == second.Node) ? second : first;
    }
}
