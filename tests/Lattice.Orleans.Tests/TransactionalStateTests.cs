using System.Reflection;
using System.Runtime.CompilerServices;
using Lattice.Client;
using Lattice.Orleans.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Storage;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace Lattice.Orleans.Tests;

/// <summary>What Orleans' transactions require of the storage of their states.</summary>
[Collection(LatticeCluster.Name)]
public sealed class TransactionalStateTests : IDisposable
{
    private static readonly DateTime Time = new(2026, 1, 2, 3, 4, 5, DateTimeKind.Utc);

    private readonly IHost _silo;
    private readonly GrainId _grain = GrainId.Create("cart", "{42}");
    private readonly ITransactionalStateStorage<Cart> _storage;

    public TransactionalStateTests(LatticeFixture lattice)
    {
        _silo = lattice.BuildSilo(silo => silo.AddLatticeTransactionalStateStorage("carts").AddLatticeGrainStorage("carts"));
        _storage = Open();
    }

    private IGrainStorage GrainStorage => _silo.Services.GetRequiredKeyedService<IGrainStorage>("carts");

    public void Dispose() => _silo.Dispose();

    [Fact]
    public async Task A_new_state_is_empty()
    {
        TransactionalStorageLoadResponse<Cart> loaded = await _storage.Load();

        Assert.Equal((null, 0, "", 0), (loaded.ETag, loaded.CommittedSequenceId, loaded.CommittedState.Item, loaded.PendingStates.Count));
        Assert.Empty(loaded.Metadata.CommitRecords);
    }

    [Fact]
    public async Task A_state_that_Orleans_has_kept_in_the_grain_storage_is_refused_instead_of_appearing_empty()
    {
        var kept = new TransactionalStateRecord<Cart>
        {
            CommittedSequenceId = 3,
            CommittedState = new Cart { Item = "milk" },
        };
        await GrainStorage.WriteStateAsync("cart", _grain, new GrainState<TransactionalStateRecord<Cart>>(kept));

        InvalidOperationException refused = await Assert.ThrowsAsync<InvalidOperationException>(_storage.Load);

        Assert.Contains("is in the grain storage 'carts'", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_the_transactional_storage_its_state_is_refused_instead_of_appearing_empty()
    {
        string? etag = (await _storage.Load()).ETag;
        await ReadAsOrleansDoesAsync();
        await StoreAsync(etag, [State(1, "milk")], commitUpTo: 1);

        InvalidOperationException refused = await Assert.ThrowsAsync<InvalidOperationException>(ReadAsOrleansDoesAsync);

        Assert.Contains("is in Lattice's transactional storage", refused.Message, StringComparison.Ordinal);

        Task ReadAsOrleansDoesAsync() => GrainStorage.ReadStateAsync("cart", _grain, new GrainState<TransactionalStateRecord<Cart>>(new()));
    }

    [Fact]
    public async Task A_silo_warns_of_a_state_that_both_storages_have()
    {
        await StoreAsync((await _storage.Load()).ETag, [State(1, "milk")], commitUpTo: 1);
        var other = new TransactionalStateRecord<Cart> { CommittedSequenceId = 1 };
        await GrainStorage.WriteStateAsync("cart", _grain, new GrainState<TransactionalStateRecord<Cart>>(other));

        Assert.Equal("milk", (await Open().Load()).CommittedState.Item);

        SiloWarnings warnings = _silo.Services.GetRequiredService<SiloWarnings>();
        await Eventually.HoldsAsync(() => warnings.Texts is not null, OrderApplication.Timeout, "the silo warns");
        Assert.Contains("has written another one to the grain storage", Assert.Single(warnings.Texts!), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_ordinary_state_of_the_same_name_is_left_alone()
    {
        await GrainStorage.WriteStateAsync("cart", _grain, new GrainState<Cart>(new Cart { Item = "milk" }));

        TransactionalStorageLoadResponse<Cart> loaded = await Open(RuntimeHelpers.GetUninitializedObject(typeof(CartGrain))).Load();

        Assert.Equal("", loaded.CommittedState.Item);
    }

    [Fact]
    public async Task Metadata_is_stored_without_states()
    {
        string? etag = (await _storage.Load()).ETag;
        var metadata = new TransactionalStateMetaData { TimeStamp = Time };
        var committed = Guid.NewGuid();
        metadata.CommitRecords[committed] = new CommitRecord { Timestamp = Time, WriteParticipants = [Participant("tm")] };

        string stored = await _storage.Store(etag, metadata, [], commitUpTo: null, abortAfter: null);

        TransactionalStorageLoadResponse<Cart> loaded = await Open().Load();
        Assert.Equal((Time, 0), (loaded.Metadata.TimeStamp, loaded.CommittedSequenceId));
        Assert.Equal("tm", loaded.Metadata.CommitRecords[committed].WriteParticipants[0].Name);
        Assert.NotEmpty(stored);
    }

    [Fact]
    public async Task A_load_returns_the_ETag_of_the_last_store()
    {
        string etag = await StoreAsync((await _storage.Load()).ETag, [State(1, "milk")], commitUpTo: 1);

        Assert.Equal(etag, (await _storage.Load()).ETag);
        Assert.Equal(etag, (await Open().Load()).ETag);
        Assert.NotEqual(etag, await StoreAsync((await _storage.Load()).ETag, []));
    }

    [Fact]
    public async Task A_store_with_another_ETag_is_rejected_and_changes_nothing()
    {
        await _storage.Load();
        await AssertConflictAsync(() => StoreAsync("7", [State(1, "tea")], commitUpTo: 1));
        await StoreAsync(null, [State(1, "milk")], commitUpTo: 1);
        await AssertConflictAsync(() => StoreAsync(null, [State(2, "tea")], commitUpTo: 2));

        Assert.Equal("milk", (await _storage.Load()).CommittedState.Item);
    }

    [Fact]
    public async Task A_store_of_an_earlier_activation_is_rejected_after_the_next_one_has_loaded()
    {
        string etag = await StoreAsync((await _storage.Load()).ETag, [State(1, "milk")]);
        TransactionalStorageLoadResponse<Cart> loaded = await Open().Load();

        // It may have waited in a node. The new activation has already said that the transaction is not committed.
        await AssertConflictAsync(() => StoreAsync(etag, [], commitUpTo: 1));

        Assert.Equal(0, loaded.CommittedSequenceId);
        Assert.Equal(0, (await _storage.Load()).CommittedSequenceId);
    }

    [Fact]
    public async Task A_failed_store_requires_a_load()
    {
        await Assert.ThrowsAsync<InvalidOperationException>(() => StoreAsync(null, [State(1, "milk")]));
        string? etag = (await _storage.Load()).ETag;
        await Assert.ThrowsAsync<LatticeRequestException>(() => StoreAsync(etag, [State(1, new string('x', 2 << 20))]));

        await Assert.ThrowsAsync<InvalidOperationException>(() => StoreAsync(etag, [State(1, "milk")]));
        await StoreAsync((await _storage.Load()).ETag, [State(1, "milk")]);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(99)]
    [InlineData(200)]
    public async Task States_are_prepared_replaced_committed_and_aborted(int count)
    {
        string? etag = (await _storage.Load()).ETag;
        etag = await StoreAsync(etag, [.. Enumerable.Range(1, count).Select(i => State(i, $"old {i}"))]);
        List<PendingTransactionState<Cart>> prepared = [.. Enumerable.Range(1, count).Select(i => State(i, $"new {i}"))];
        etag = await StoreAsync(etag, prepared);

        TransactionalStorageLoadResponse<Cart> loaded = await Open().Load();
        Assert.Equal((0, ""), (loaded.CommittedSequenceId, loaded.CommittedState.Item));
        Assert.Equal(prepared.Select(Describe), loaded.PendingStates.Select(Describe));

        etag = await StoreAsync((await _storage.Load()).ETag, [], commitUpTo: count);
        etag = await StoreAsync(etag, [.. Enumerable.Range(count + 1, count).Select(i => State(i, $"next {i}"))]);
        await StoreAsync(etag, [], abortAfter: count);

        loaded = await Open().Load();
        Assert.Equal((count, $"new {count}", 0), (loaded.CommittedSequenceId, loaded.CommittedState.Item, loaded.PendingStates.Count));
    }

    [Fact]
    public async Task One_store_can_prepare_commit_and_abort()
    {
        string? etag = (await _storage.Load()).ETag;
        etag = await StoreAsync(etag, [.. Enumerable.Range(1, 8).Select(i => State(i, $"old {i}"))]);

        await StoreAsync(etag, [State(3, "new 3"), State(4, "new 4")], commitUpTo: 3, abortAfter: 4);

        TransactionalStorageLoadResponse<Cart> loaded = await _storage.Load();
        Assert.Equal((3, "new 3"), (loaded.CommittedSequenceId, loaded.CommittedState.Item));
        Assert.Equal(["new 4"], loaded.PendingStates.Select(state => state.State.Item));

        await StoreAsync(loaded.ETag, [.. Enumerable.Range(4, 5).Select(i => State(i, $"last {i}"))], commitUpTo: 7);

        loaded = await _storage.Load();
        Assert.Equal((7, "last 7"), (loaded.CommittedSequenceId, loaded.CommittedState.Item));
        Assert.Equal(["last 8"], loaded.PendingStates.Select(state => state.State.Item));
    }

    [Fact]
    public async Task States_that_exceed_a_command_together_are_stored()
    {
        string? etag = (await _storage.Load()).ETag;
        string large = new('x', 900_000);

        await StoreAsync(etag, [.. Enumerable.Range(1, 8).Select(i => State(i, $"{i} {large}"))], commitUpTo: 2);

        TransactionalStorageLoadResponse<Cart> loaded = await _storage.Load();
        Assert.Equal($"2 {large}", loaded.CommittedState.Item);
        Assert.Equal(Enumerable.Range(3, 6).Select(i => $"{i} {large}"), loaded.PendingStates.Select(state => state.State.Item));
    }

    private static async Task AssertConflictAsync(Func<Task> store) =>
        Assert.IsType<InconsistentStateException>((await Assert.ThrowsAsync<InvalidOperationException>(store)).InnerException);

    private static (long Number, DateTime Time, string Id, string Manager, string Item) Describe(PendingTransactionState<Cart> state) =>
        (state.SequenceId, state.TimeStamp, state.TransactionId, state.TransactionManager.Name, state.State.Item);

    private static ParticipantId Participant(string name) => new(name, reference: null!, ParticipantId.Role.Manager);

    private static PendingTransactionState<Cart> State(long number, string item) =>
        new()
        {
            SequenceId = number,
            TransactionId = Guid.NewGuid().ToString(),
            TimeStamp = Time.AddSeconds(number),
            TransactionManager = Participant($"manager {number}"),
            State = new Cart { Item = item },
        };

    private Task<string> StoreAsync(
        string? etag,
        List<PendingTransactionState<Cart>> prepared,
        long? commitUpTo = null,
        long? abortAfter = null
    ) => _storage.Store(etag, new TransactionalStateMetaData(), prepared, commitUpTo, abortAfter);

    /// <summary>Opens the state like a new activation of the grain.</summary>
    private ITransactionalStateStorage<Cart> Open(object? instance = null)
    {
        IGrainContext context = DispatchProxy.Create<IGrainContext, GrainContext>();
        ((GrainContext)context).Id = _grain;
        ((GrainContext)context).Instance = instance;
        return _silo.Services.GetRequiredKeyedService<ITransactionalStateStorageFactory>("carts").Create<Cart>("cart", context);
    }

    /// <summary>The storage only needs the grain's id and its class.</summary>
#pragma warning disable CA1852 // The proxy derives from it.
    private class GrainContext : DispatchProxy
#pragma warning restore CA1852
    {
        public GrainId Id { get; set; }

        public object? Instance { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod?.Name switch
            {
                "get_GrainId" => Id,
                "get_GrainInstance" => Instance,
                var other => throw new NotSupportedException(other),
            };
    }
}
