using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Indexes;
using Lattice.Orleans.Json;
using Lattice.Orleans.Serializers;
using Lattice.Orleans.States;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using Orleans.Timers;

namespace Lattice.Orleans.Storage;

/// <summary>
/// Stores each grain state in a record, <c>SERVICE/state/STATE/GRAIN</c>, with the value of <see cref="StateValue"/>. The record's
/// revision is the ETag. A state of more than 1 MB has further records (<see cref="StateParts"/>).
/// </summary>
internal partial class LatticeGrainStorage : IGrainStorage
{
    // Orleans skips a first tick that is past when it has stored the reminder.
    private static readonly TimeSpan ShortestDueTime = TimeSpan.FromSeconds(1);

    private readonly LatticeGrainStorageOptions _options;
    private readonly IActivatorProvider _activators;
    private readonly IGrainContextAccessor _contexts;
    private readonly ILogger _logger;
    private readonly StateWriter _writer;
    private readonly StatesElsewhere _elsewhere;

    public LatticeGrainStorage(string name, IServiceProvider services)
    {
        _options = services.GetProviderOptions<LatticeGrainStorageOptions>(name);
        (_activators, _contexts) = (
            services.GetRequiredService<IActivatorProvider>(),
            services.GetRequiredService<IGrainContextAccessor>()
        );
        _logger = services.GetRequiredService<ILogger<LatticeGrainStorage>>();
        Name = name;
        string service = services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId;
        ProviderClients clients = services.GetRequiredService<ProviderClients>();
        Lazy<StateKind[]> kinds = new(() => Array.FindAll(services.GetRequiredService<StateKind[]>(), kind => kind.Storage == name));
        var serializer = new StateSerializer(services, _options, _options.GrainStorageSerializer, _options.AllowLossyWrites);
        States = new StateRecords(service, () => clients.GetAsync(_options), serializer, kinds);
        Indexes = new StorageIndexes(name, States, _options.Indexes, IsMovingAsync, services);
        _writer = new StateWriter(States, Indexes, _options, new SameClusterCheck(service, _options, clients), _logger);
        _elsewhere = new StatesElsewhere(name, States, services.GetRequiredService<SiloWarnings>());
        if (_options.MoveFrom is { } former)
        {
            Lazy<IGrainStorage> provider = new(() => services.GetRequiredKeyedService<IGrainStorage>(former));
            Former = new FormerStorage(name, provider, _options, States, Indexes, _activators);
        }
    }

    public string Name { get; }

    public StateRecords States { get; }

    public StorageIndexes Indexes { get; }

    /// <summary>Null without <see cref="LatticeGrainStorageOptions.MoveFrom"/>.</summary>
    public FormerStorage? Former { get; }

    /// <summary>Whether a former storage may have states that are not in Lattice.</summary>
    public async Task<bool> IsMovingAsync(CancellationToken cancellation) =>
        Former is not null && !await Former.IsFinishedAsync(cancellation).ConfigureAwait(false);

    public virtual Task ReadStateAsync<T>(
        string stateName,
        GrainId grainId,
        IGrainState<T> grainState,
        CancellationToken cancellationToken
    ) => InTurnAsync<T>(grainId, outbox => LoadAsync(new StateId(stateName, grainId), grainState, outbox, cancellationToken));

    public virtual Task WriteStateAsync<T>(
        string stateName,
        GrainId grainId,
        IGrainState<T> grainState,
        CancellationToken cancellationToken
    ) =>
        OutboxOf<T>(grainId) is { } outbox
            ? outbox.InTurnAsync(() => StoreWithItemsAsync(new StateId(stateName, grainId), grainState, outbox, cancellationToken))
            : StoreAsync(new StateId(stateName, grainId), grainState, items: [], cancellationToken);

    public virtual Task ClearStateAsync<T>(
        string stateName,
        GrainId grainId,
        IGrainState<T> grainState,
        CancellationToken cancellationToken
    ) => InTurnAsync<T>(grainId, outbox => RemoveAsync(new StateId(stateName, grainId), grainState, outbox, cancellationToken));

    // Orleans 10.2 has only these overloads. Later versions bind to those with a cancellation, because they are virtual.
    Task IGrainStorage.ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ReadStateAsync(stateName, grainId, grainState, CancellationToken.None);

    Task IGrainStorage.WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        WriteStateAsync(stateName, grainId, grainState, CancellationToken.None);

    Task IGrainStorage.ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ClearStateAsync(stateName, grainId, grainState, CancellationToken.None);

    private Task InTurnAsync<T>(GrainId grain, Func<OutboxItems?, Task> operation) =>
        OutboxOf<T>(grain) is { } outbox ? outbox.InTurnAsync(() => operation(outbox)) : operation(null);

    private async Task LoadAsync<T>(StateId id, IGrainState<T> grainState, OutboxItems? outbox, CancellationToken cancellation)
    {
        IGrainContext? activation = _contexts.GrainContext;
        if (StatesElsewhere.MayBeOfOtherProvider(grainState))
        {
            await _elsewhere.RequireNotInOtherProviderAsync<T>(id, cancellation).ConfigureAwait(true);
        }

        Indexes.Uncovered.CheckRead(id, typeof(T));
        StateIndex[] indexes = Indexes.Of(typeof(T));
        if (indexes.Length > 0)
        {
            await Indexes.Layout.RequireFollowedAsync(cancellation).ConfigureAwait(outbox is not null);
        }

        Task<ReadState> reading = Former?.ReadOrCopyAsync<T>(id, cancellation) ?? States.ReadAsync(id, cancellation);
        (_, LatticeRecord? record, ReadOnlyMemory<byte>? stored) = await reading.ConfigureAwait(outbox is not null);
        if (record is null && Former is null)
        {
            await _elsewhere.RequireNoUnfinishedMoveAsync(id, cancellation).ConfigureAwait(outbox is not null);
        }

        (T? state, StateObjects? kept) = stored is { } bytes
            ? await States.Serializer.LoadAsync<T>(new BinaryData(bytes), cancellation).ConfigureAwait(outbox is not null)
            : (NewState<T>(), null);
        MigrationGuard.NoteKeptValues(kept is null ? null : activation);
        grainState.State = state ?? NewState<T>();
        grainState.ETag = KeptByETag.Attach(StateETag.Of(record), kept);
        grainState.RecordExists = stored is not null;
        if (outbox?.Discard() == true)
        {
            // If one of those writes is still applied, its events are published. The next write must not replace its state.
            _writer.ForgetUnconfirmed(grainState);
        }

        if (indexes.Length > 0)
        {
            byte[]?[] entries = [.. indexes.Select(index => index.StoredEntryOf(id, stored is null ? null : state))];
            _writer.NoteEntries(grainState, record, entries);
        }
    }

    private async Task StoreWithItemsAsync<T>(StateId id, IGrainState<T> grainState, OutboxItems outbox, CancellationToken cancellation)
    {
        OutboxItem[] stored = await outbox.CommitAsync(items => StoreAsync(id, grainState, items, cancellation)).ConfigureAwait(true);
        await StartRemindersAsync(stored).ConfigureAwait(true);
    }

    private async Task RemoveAsync<T>(StateId id, IGrainState<T> grainState, OutboxItems? outbox, CancellationToken cancellation)
    {
        // Without a record, the state would be read from the former storage again.
        bool deletes = grainState.ETag is null || (_options.DeleteStateOnClear && Former is null);
        if (outbox is null)
        {
            await ClearAsync(id, grainState, deletes, items: [], cancellation).ConfigureAwait(false);
            grainState.State = NewState<T>();
            return;
        }

        // After a lost answer, only a record can tell whether the items were stored. So it is deleted in a second step.
        bool deletesAtOnce = deletes && outbox.Waiting.Count == 0;
        OutboxItem[] stored = await outbox
            .CommitClearAsync(items => ClearAsync(id, grainState, deletesAtOnce, items, cancellation))
            .ConfigureAwait(true);
        grainState.State = NewState<T>();
        outbox.Discard();
        await StartRemindersAsync(stored).ConfigureAwait(true);
        if (deletes && !deletesAtOnce)
        {
            await ClearAsync(id, grainState, deletes: true, items: [], cancellation).ConfigureAwait(true);
        }
    }

    private async Task StoreAsync<T>(StateId id, IGrainState<T> grainState, OutboxItem[] items, CancellationToken cancellation)
    {
        Indexes.Uncovered.CheckWrite(id, typeof(T));
        StateIndex[] indexes = Indexes.Of(typeof(T));
        (WrittenState written, IReadOnlyList<Operation> writes, object? indexed) = Serialize(id, grainState, indexes);
        int length = written.Bytes.Length;
        await States.Serializer.RequireRegisteredAsync(written.Classes, cancellation).ConfigureAwait(true);
        ulong revision;
        try
        {
            revision = await _writer.CommitAsync(id, grainState, indexed, writes, items, cancellation).ConfigureAwait(false);
        }
        catch (LatticeRequestException e) when (e.Reason == RefusalReason.KeyTooLarge && indexes.Length > 0)
        {
            StateIndex longest = indexes.MaxBy(index => index.EntryOf(id, indexed)?.Length)!;
            throw new LatticeRequestException(
                e.Reason,
                $"The state '{id.Name}' of the grain {id.Grain} was not stored. {e.Message} The key of an index entry contains "
                    + $"the indexed value. Of the indexes of this state, {longest} has the longest key."
            );
        }
        catch (LatticeRequestException e) when (length + BytesOfEvents(items) > StateParts.MaxBytes)
        {
            string events = BytesOfEvents(items) is > 0 and var bytes ? $", plus {bytes} bytes of events," : "";

            // For this reason, the client advises smaller batches, which a grain does not send.
            string remedy = e.Reason == RefusalReason.Malformed ? "Make it smaller, or set the storage's option Compress." : e.Message;
            throw new LatticeRequestException(
                e.Reason,
                $"The state '{id.Name}' of the grain {id.Grain} has {length} bytes{events} and was not stored. "
                    + $"By default, a state can have 4 MB, including its events. {remedy}"
            );
        }

        grainState.ETag = KeptByETag.Attach(new StateETag(revision, Parts: writes.Count - 1), written.Kept);
        grainState.RecordExists = true;
    }

    /// <summary>Only the operations have the bytes of the state afterwards.</summary>
    private (WrittenState Written, IReadOnlyList<Operation> Writes, object? Indexed) Serialize<T>(
        StateId id,
        IGrainState<T> grainState,
        StateIndex[] indexes
    )
    {
        using var buffer = new JsonOutput();
        WrittenState written = States.Serializer.WriteChecked(grainState.State, id.Grain, KeptByETag.Find(grainState.ETag), buffer);
        object? indexed = indexes.Length == 0 ? null : ReadBackForIndexes(id, grainState.State, written.Bytes, indexes);
        TimeSpan? timeToLive = _options.TimeToLiveOf(typeof(T));
        return (written, States.Parts.Write(States.KeyOf(id), written.Bytes.ToMemory(), _options.Compress, timeToLive).Writes, indexed);
    }

    /// <summary>Returns the state as lookups and builds will see it. Its entries have to be computed from that.</summary>
    private object? ReadBackForIndexes<T>(StateId id, T state, BinaryData serialized, StateIndex[] indexes)
    {
        T stored = States.Serializer.ReadBack<T>(serialized);
        if (Array.Exists(indexes, index => !index.StoredEntryOf(id, state).AsSpan().SequenceEqual(index.StoredEntryOf(id, stored))))
        {
            States.Serializer.RequireSame(state, stored, id.Grain);
        }

        return stored;
    }

    private static long BytesOfEvents(OutboxItem[] items) => items.OfType<OutboxEvent>().Sum(item => (long)item.Value.Length);

    private async Task ClearAsync<T>(
        StateId id,
        IGrainState<T> grainState,
        bool deletes,
        OutboxItem[] items,
        CancellationToken cancellation
    )
    {
        Operation clear = deletes
            ? Operation.Delete(States.KeyOf(id))
            : Operation.Put(States.KeyOf(id), StateValue.Cleared(), _options.TimeToLiveOf(typeof(T)));
        ulong revision = await _writer.CommitAsync(id, grainState, stored: null, [clear], items, cancellation).ConfigureAwait(false);
        grainState.ETag = deletes ? null : new StateETag(revision, Parts: 0).ToString();
        grainState.RecordExists = false;
    }

    private T NewState<T>() => _activators.GetActivator<T>().Create();

    private OutboxItems? OutboxOf<T>(GrainId grain) =>
        _contexts.GrainContext is { } context && context.GrainId == grain ? context.GetComponent<GrainOutboxes>()?.Find(typeof(T)) : null;

    /// <summary>Runs in the grain's context.</summary>
    private async Task StartRemindersAsync(OutboxItem[] items)
    {
        foreach (ReminderEntry reminder in items.OfType<OutboxReminder>().Select(item => item.Entry))
        {
            IServiceProvider services = _contexts.GrainContext!.ActivationServices;
            TimeSpan due = reminder.StartAt - (services.GetService<TimeProvider>() ?? TimeProvider.System).GetUtcNow().UtcDateTime;
            try
            {
                // Otherwise Orleans would start it only when it reads the table again.
                await services
                    .GetRequiredService<IReminderRegistry>()
                    .RegisterOrUpdateReminder(
                        reminder.GrainId,
                        reminder.ReminderName,
                        due > ShortestDueTime ? due : ShortestDueTime,
                        reminder.Period
                    )
                    .ConfigureAwait(true);
            }
            catch (Exception e)
            {
                LogNotStarted(reminder.ReminderName, reminder.GrainId, e.Message);
            }
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The reminder '{Name}' of the grain {Grain} is stored, but starts only when Orleans reads its reminders again. {Reason}"
    )]
    private partial void LogNotStarted(string name, GrainId grain, string reason);
}
