using Lattice.Grains;
using Lattice.Node.Operations;
using Lattice.Node.Telemetry;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Storage;

namespace Lattice.Cluster.Tests.Grains;

public sealed class OperationManagerTests : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly MemoryStorage _storage = new();
    private readonly ServiceProvider _services;
    private readonly Dictionary<Guid, LongOperation> _operations = [];

    public OperationManagerTests() =>
        _services = new ServiceCollection().AddKeyedSingleton<IGrainStorage>(LatticeStorage.Name, _storage).BuildServiceProvider();

    public ValueTask DisposeAsync() => _services.DisposeAsync();

    [Fact]
    public async Task A_cancelled_operation_is_rolled_back_once()
    {
        using OperationManager manager = Book();
        OperationReport begun = await manager.StartAsync(Request("add"));

        await manager.CancelAsync(begun.Request.Id, "anna");
        await manager.CancelAsync(begun.Request.Id, "ben");
        OperationReport ended = await EndAsync(manager, begun);
        await manager.CancelAsync(begun.Request.Id, "ben");

        Assert.Equal(
            (OperationState.Failed, "anna", "It was cancelled by anna. All is as before."),
            (ended.State, ended.CancelledBy, ended.Failure)
        );
        Assert.Equal(1, _operations[begun.Request.Id].TakenBack);
        Assert.Equal(["failed", "cancelled", "began"], (await manager.ListAsync()).Events.Select(e => e.Event));
    }

    [Fact]
    public async Task An_operation_that_begins_just_after_an_election_outlasts_its_activation()
    {
        _storage.IsAvailable = false;
        using OperationManager doomed = Book();
        await doomed.MaintainAsync();
        _storage.IsAvailable = true;
        using OperationManager remaining = Book();
        await remaining.MaintainAsync();

        OperationReport begun = await doomed.StartAsync(Request("add"));
        await doomed.CloseAsync();

        Assert.Equal(1, (await remaining.FindAsync(begun.Request.Id))?.Resumptions);
    }

    [Fact]
    public async Task An_operation_that_corrects_another_one_replaces_it()
    {
        using OperationManager manager = Book();
        OperationReport mistaken = await manager.StartAsync(Request("add"));
        await Eventually.HoldsAsync(() => _operations[mistaken.Request.Id].Begun == 1, Timeout, "its step begins");
        OperationReport refused = await manager.StartAsync(Request("move"));
        OperationReport right = await manager.StartAsync(Request("correct add"));

        Assert.Contains($"'lattice admin cancel {mistaken.Request.Id.ToString()[..8]}'", refused.Refusal!, StringComparison.Ordinal);
        Assert.Equal((null, OperationState.Running, "add"), (right.Refusal, right.State, right.Facts["corrected"]));
        Assert.Equal("add", right.Facts["before"]);
        OperationReport ended = (await manager.FindAsync(mistaken.Request.Id))!;
        Assert.Equal(
            (OperationState.Failed, "It was replaced by 'correct add'. The effects of its completed steps remain."),
            (ended.State, ended.Failure)
        );
        Assert.Equal(0, _operations[mistaken.Request.Id].TakenBack);
    }

    [Fact]
    public async Task An_operation_cancelled_on_a_lost_node_is_rolled_back_by_the_next_one()
    {
        using OperationManager lost = Book();
        OperationReport begun = await lost.StartAsync(Request("add"));
        _operations[begun.Request.Id].MayTakeBack = new TaskCompletionSource();
        await lost.CancelAsync(begun.Request.Id, "anna");
        await Eventually.HoldsAsync(
            () => Task.FromResult(_operations[begun.Request.Id].TakenBack),
            times => times == 1,
            Timeout,
            "it begins to take back"
        );
        await lost.CloseAsync();

        using OperationManager next = Book();
        _operations[begun.Request.Id].MayTakeBack!.SetResult();
        OperationReport ended = await EndAsync(next, begun);

        Assert.Equal("It was cancelled by anna. All is as before.", ended.Failure);
        Assert.Equal((2, 1), (_operations[begun.Request.Id].TakenBack, _operations[begun.Request.Id].Begun));
    }

    [Theory]
    [InlineData(OperationKind.RemoveNode, null, "east", OperationState.Failed)]
    [InlineData(OperationKind.RemoveNode, "east", "west", OperationState.Failed)]
    [InlineData(OperationKind.RemoveNode, "east", "east", OperationState.Running)]
    [InlineData(OperationKind.SplitGroup, null, "east", OperationState.Running)]
    public async Task An_operation_on_nodes_is_not_resumed_by_a_promoted_standby(
        OperationKind kind,
        string? before,
        string after,
        OperationState state
    )
    {
        using OperationManager former = Book(before);
        OperationReport begun = await former.StartAsync(Request("change") with { Kind = kind });
        await former.CloseAsync();

        using OperationManager promoted = Book(after);

        Assert.Equal(state, (await promoted.FindAsync(begun.Request.Id))?.State);
    }

    [Fact]
    public async Task An_operation_is_not_reported_as_unknown_while_the_journal_cannot_be_read()
    {
        using OperationManager lost = Book();
        OperationReport begun = await lost.StartAsync(Request("add"));
        await lost.CloseAsync();

        _storage.IsAvailable = false;
        using OperationManager next = Book();
        await Assert.ThrowsAsync<TimeoutException>(() => next.FindAsync(begun.Request.Id));
        Assert.Null((await next.StartAsync(Request("add"))).Refusal);

        _storage.IsAvailable = true;
        using OperationManager later = Book();
        Assert.NotNull(await later.FindAsync(begun.Request.Id));
        Assert.Null(await later.FindAsync(Guid.NewGuid()));
    }

    [Fact]
    public async Task An_operation_does_not_fail_because_its_grain_is_disposed_during_a_step()
    {
        using var closed = new CancellationTokenSource();
        var report = new OperationReport { Request = Request("add"), State = OperationState.Running };
        var operation = new LongOperation(report.Request) { Step = new TaskCompletionSource() };
        var run = new OperationRun(operation, report, TimeProvider.System, _ => Task.CompletedTask);
        Task running = run.RunAsync(closed.Token);

        await closed.CancelAsync();
        operation.Step.SetException(new ObjectDisposedException("journal"));
        await running;

        Assert.Equal(OperationState.Running, run.Report.State);
    }

    private static async Task<OperationReport> EndAsync(OperationManager manager, OperationReport begun) =>
        (
            await Eventually.HoldsAsync(
                () => manager.FindAsync(begun.Request.Id),
                found => found is { HasEnded: true },
                Timeout,
                $"'{begun.Request.Title}' ends"
            )
        )!;

    private static OperationRequest Request(string title) =>
        new()
        {
            Id = Guid.NewGuid(),
            Kind = OperationKind.AddNode,
            Who = "anna",
            Title = title,
        };

    private OperationManager Book(string? promotion = null) =>
        new(
            request =>
                _operations.TryGetValue(request.Id, out LongOperation? known)
                    ? known
                    : _operations[request.Id] = new LongOperation(request),
            new GrainStateStore<JournalContent>(
                LatticeStorage.Find(_services),
                GrainId.Create("admin", "0"),
                "operations",
                "",
                TimeProvider.System,
                NullLogger.Instance
            ),
            new RunningOperations(),
            TimeProvider.System,
            NullLogger.Instance
        )
        {
            Promotion = () => promotion,
        };

    /// <summary>Runs until it is cancelled.</summary>
    private sealed class LongOperation(OperationRequest request) : IOperation
    {
        public int Begun { get; private set; }

        public int TakenBack { get; private set; }

        public TaskCompletionSource? MayTakeBack { get; set; }

        /// <summary>If set, ends the step instead of a cancellation.</summary>
        public TaskCompletionSource? Step { get; init; }

        public IReadOnlyList<string> LockedResources => ["cluster"];

        public IReadOnlyList<OperationStep> Steps => [new("wait", WaitAsync)];

        public Task<OperationPlan> PlanAsync(bool isCorrection, CancellationToken cancellation) =>
            Task.FromResult(
                request.Title.StartsWith("correct", StringComparison.Ordinal) && !isCorrection
                    ? new OperationPlan { Refusal = "There is nothing to do." }
                    : OperationPlan.Go
            );

        public bool Replaces(OperationRequest inFlight) => request.Title == $"correct {inFlight.Title}";

        public async Task<string> RollBackAsync(StepProgress progress, CancellationToken cancellation)
        {
            TakenBack++;
            await (MayTakeBack?.Task ?? Task.CompletedTask).WaitAsync(cancellation);
            return "All is as before.";
        }

        private Task WaitAsync(StepProgress progress, CancellationToken cancellation)
        {
            if (progress.Fact("before").Length == 0)
            {
                progress.SetFact("before", request.Title);
            }

            Begun++;
            return Step?.Task ?? Task.Delay(System.Threading.Timeout.Infinite, cancellation);
        }
    }

    private sealed class MemoryStorage : IGrainStorage
    {
        private object? _content;

        public bool IsAvailable { get; set; } = true;

        public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            if (!IsAvailable)
            {
                throw new IOException("The storage is unavailable.");
            }

            grainState.State = _content is T known ? known : grainState.State;
            return Task.CompletedTask;
        }

        public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            _content = grainState.State;
            return Task.CompletedTask;
        }

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => Task.CompletedTask;
    }
}
