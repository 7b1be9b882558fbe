using Lattice.Client.Core.Applications;
using Lattice.Orleans.Json;
using Lattice.Orleans.Serializers;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.Logging;
using Orleans.EventSourcing;
using Orleans.EventSourcing.Common;

namespace Lattice.Orleans.Journals;

/// <summary>
/// Connects a <c>JournaledGrain</c> to its records. Like Orleans' providers, it repeats a failed read or write until it succeeds, and tells
/// the grain through <c>OnConnectionIssue</c>. Only a permanent failure goes to the <see cref="JournalCallers"/>. It runs in the grain's
/// context.
/// </summary>
internal sealed class JournalAdaptor<TView, TEvent>(
    ILogViewAdaptorHost<TView, TEvent> host,
    TView initialState,
    ILogConsistencyProtocolServices services,
    GrainJournal journal,
    JournalReader<TEvent> reader,
    JournalSnapshots<TView> snapshots,
    FormerLog<TEvent> former,
    StateSerializer serializer,
    LatticeLogConsistencyOptions options
) : PrimaryBasedLogViewAdaptor<TView, TEvent, SubmissionEntry<TEvent>>(host, initialState, services), ILogViewUpdate<TEvent>
    where TView : class, new()
    where TEvent : class
{
    // Below the 4 MiB of a command.
    private const int MaxAppendBytes = 3_000_000;
    private const int MaxEventBytes = 4_100_000;

    // No version of a journal, and not Orleans' mark of an unconditional event.
    private const int ImpossiblePosition = int.MinValue;

    private readonly JournalCallers _callers = new((IGrainBase)host);
    private TView _view = null!;
    private JournalHead _head;
    private bool _hasLoaded;
    private int _snapshotVersion;

    // Lets a grain retrieve its events page by page, without going back from the head for each page.
    private AppendChain? _retrieved;

    void ILogViewUpdate<TEvent>.Submit(TEvent entry) => Submit(Storable(entry));

    void ILogViewUpdate<TEvent>.SubmitRange(IEnumerable<TEvent> entries) => SubmitRange([.. entries.Select(Storable)]);

    Task<bool> ILogViewUpdate<TEvent>.TryAppend(TEvent entry) => _callers.WaitAsync(TryAppend(Storable(entry)));

    Task<bool> ILogViewUpdate<TEvent>.TryAppendRange(IEnumerable<TEvent> entries) =>
        _callers.WaitAsync(TryAppendRange([.. entries.Select(Storable)]));

    Task ILogViewUpdate<TEvent>.ConfirmSubmittedEntries() => _callers.WaitAsync(ConfirmSubmittedEntries());

    Task ILogViewUpdate<TEvent>.Synchronize() => _callers.WaitAsync(Synchronize());

    public override Task ClearLogAsync(CancellationToken cancellationToken) => _callers.WaitAsync(base.ClearLogAsync(cancellationToken));

    public override async Task<IReadOnlyList<TEvent>> RetrieveLogSegment(int fromVersion, int length)
    {
        // JournaledGrain passes the end, whatever the name says.
        int end = length;
        if (_retrieved is not { } chain || !chain.Covers(fromVersion, end))
        {
            chain = await reader.FindChainAsync(_head, fromVersion).ConfigureAwait(true);

            // Another call may have cleared or loaded the journal meanwhile.
            _retrieved = chain.Head == _head ? chain : null;
        }

        var events = new List<TEvent>();
        await reader.ReadAsync(chain, fromVersion, end, events.Add).ConfigureAwait(true);
        return events;
    }

    protected override void InitializeConfirmedView(TView initialstate) =>
        (_view, _snapshotVersion, _head, _retrieved) = (initialstate, 0, _head with { Version = 0 }, null);

    protected override TView LastConfirmedView() => _view;

    protected override int GetConfirmedVersion() => _head.Version;

    protected override SubmissionEntry<TEvent> MakeSubmissionEntry(TEvent entry) => new() { Entry = entry };

    protected override async Task ClearPrimaryLogAsync(CancellationToken cancellationToken)
    {
        _callers.ThrowIfFailed();
        _head = await journal.ClearAsync(cancellationToken).ConfigureAwait(true);
    }

    protected override async Task ReadAsync()
    {
        try
        {
            await RepeatAsync(LoadAsync).ConfigureAwait(true);
        }
        catch when (_callers.HasFailed)
        {
            DropQueuedEvents();
        }
    }

    protected override async Task<int> WriteAsync()
    {
        try
        {
            return await AppendQueuedEventsAsync().ConfigureAwait(true);
        }
        catch when (_callers.HasFailed)
        {
            DropQueuedEvents();
            return 0;
        }
    }

    /// <summary>
    /// Orleans repeats a write until its queue is empty. It takes out only events that are stored, or whose condition fails.
    /// </summary>
    private void DropQueuedEvents()
    {
        foreach (SubmissionEntry<TEvent> queued in GetCurrentBatchOfUpdates())
        {
            queued.ConditionalPosition = ImpossiblePosition;
        }

        RemoveStaleConditionalUpdates();
    }

    private async Task<int> AppendQueuedEventsAsync()
    {
        // First, because Orleans expects no other call of the grain between a new version and the return.
        _snapshotVersion = await SaveSnapshotIfDueAsync(_head, _view, _snapshotVersion).ConfigureAwait(true);

        List<TEvent> events = [.. GetCurrentBatchOfUpdates().Select(submitted => submitted.Entry!)];
        for (int done = 0; done < events.Count; )
        {
            (JournalAppend append, List<TEvent> stored) = await RepeatAsync(() => PrepareAsync(_head, events[done..])).ConfigureAwait(true);
            if (await RepeatAsync(() => journal.AppendAsync(append)).ConfigureAwait(true) is { } after)
            {
                stored.ForEach(next => Apply(_view, next));
                (_head, done) = (after, done + append.Events);
                continue;
            }

            // Orleans confirms all events of a write or none, so those that have needed several appends continue.
            await RepeatAsync(LoadAsync).ConfigureAwait(true);
            if (done == 0)
            {
                return 0;
            }
        }

        return events.Count;
    }

    /// <summary>Returns the version of the last attempt, so that one that has failed is repeated only after an interval.</summary>
    private async Task<int> SaveSnapshotIfDueAsync(JournalHead head, TView view, int lastAttempt)
    {
        if (head.Version - lastAttempt < options.SnapshotInterval)
        {
            return lastAttempt;
        }

        await snapshots.TrySaveAsync(head, view).ConfigureAwait(true);
        return head.Version;
    }

    /// <summary>
    /// Rejects an event before it is queued. Its write would fail together with the other events, and end the activation.
    /// </summary>
    private TEvent Storable(TEvent next)
    {
        _callers.ThrowIfFailed();
        BinaryData bytes = serializer.Serialize<List<TEvent>>([next]);
        serializer.RequireSame(next, serializer.Deserialize<List<TEvent>>(bytes)[0], Services.GrainId);
        int length =
            bytes.Length > MaxEventBytes && options.Compress ? StateCompression.TryCompress(bytes)?.Length ?? bytes.Length : bytes.Length;
        return length <= MaxEventBytes
            ? next
            : throw new ArgumentException(
                $"The event {next.GetType().Name} of the grain {Services.GrainId} has {length} bytes; the limit is {MaxEventBytes}. "
                    + "None of the events was raised. Split it into smaller ones."
            );
    }

    /// <summary>
    /// Returns the append of as many events as fit, and these events as a later activation will read them. The state is computed from
    /// those, so it cannot depend on anything that the serializer leaves out.
    /// </summary>
    private async Task<(JournalAppend Append, List<TEvent> Stored)> PrepareAsync(JournalHead head, List<TEvent> events)
    {
        WrittenState written = serializer.Write(events);
        if (written.Bytes.Length > MaxAppendBytes && events.Count > 1)
        {
            return await PrepareAsync(head, events[..(events.Count / 2)]).ConfigureAwait(true);
        }

        await serializer.RequireRegisteredAsync(written.Classes, CancellationToken.None).ConfigureAwait(true);
        return (journal.Prepare(head, events.Count, written.Bytes.ToMemory()), serializer.Deserialize<List<TEvent>>(written.Bytes));
    }

    private async IAsyncEnumerable<JournalAppend> AppendsOfAsync(List<TEvent> log)
    {
        for (int done = 0; done < log.Count; )
        {
            (JournalAppend append, _) = await PrepareAsync(new JournalHead(0, done, Revision: null), log[done..]).ConfigureAwait(true);
            done += append.Events;
            yield return append;
        }
    }

    private async Task<bool> LoadAsync()
    {
        JournalHead head = await journal.ReadHeadAsync().ConfigureAwait(true);
        if (head.Revision is null && options.ContinueLogStorage && await former.ReadAsync().ConfigureAwait(true) is [_, ..] events)
        {
            head = await journal.BeginWithAsync(AppendsOfAsync(events)).ConfigureAwait(true);
        }
        else if (!_hasLoaded)
        {
            // The grain does not need the log, so it neither waits for it nor fails with its storage.
            TaskWaits.Observe(WarnOfEventsInLogAsync(head));
        }

        _hasLoaded = true;
        if (head != _head)
        {
            (TView view, AppendChain chain) = await ComputeAsync(head).ConfigureAwait(true);

            // A grain that is only read would otherwise never replace a snapshot that it had to ignore.
            _snapshotVersion = await SaveSnapshotIfDueAsync(head, view, chain.Start).ConfigureAwait(true);
            (_view, _head, _retrieved) = (view, head, chain.Ends is null ? chain : null);
        }

        return true;
    }

    private Task WarnOfEventsInLogAsync(JournalHead head) =>
        (HasJournal: head.Revision is not null, options.ContinueLogStorage) switch
        {
            (HasJournal: true, ContinueLogStorage: true) => former.WarnIfAheadOfAsync(journal),
            (HasJournal: false, ContinueLogStorage: false) => former.WarnIfItHasEventsAsync(),
            _ => Task.CompletedTask,
        };

    /// <summary>Returns the state at a head, and the appends that were applied to its snapshot or to the initial state.</summary>
    private async Task<(TView View, AppendChain Applied)> ComputeAsync(JournalHead head)
    {
        (int version, TView first) = await snapshots.TryLoadAsync(head).ConfigureAwait(true) ?? (0, InitialState);
        if (await reader.TryReadInOnePassAsync(head, version, next => Apply(first, next)).ConfigureAwait(true) is { } unbroken)
        {
            return (first, unbroken);
        }

        (TView view, AppendChain chain) = await FindStartAsync(head).ConfigureAwait(true);
        await reader.ReadAsync(chain, chain.Start, head.Version, next => Apply(view, next)).ConfigureAwait(true);
        return (view, chain);
    }

    /// <summary>Returns the snapshot or else the initial state, and the appends that follow it.</summary>
    private async Task<(TView View, AppendChain Later)> FindStartAsync(JournalHead head)
    {
        if (await snapshots.TryLoadAsync(head).ConfigureAwait(true) is var (version, view))
        {
            AppendChain later = await reader.FindChainAsync(head, version).ConfigureAwait(true);
            if (later.Start == version)
            {
                return (view, later);
            }

            snapshots.LogUndone();
        }

        return (InitialState, await reader.FindChainAsync(head, after: 0).ConfigureAwait(true));
    }

    private void Apply(TView view, TEvent next)
    {
        try
        {
            Host.UpdateView(view, next);
        }
        catch (Exception e)
        {
            Services.CaughtUserCodeException(nameof(Host.UpdateView), nameof(Apply), e);
        }
    }

    private async Task<T> RepeatAsync<T>(Func<Task<T>> attempt)
    {
        _callers.ThrowIfFailed();
        while (true)
        {
            try
            {
                T result = await attempt().ConfigureAwait(true);
                LastPrimaryIssue.Resolve(Host, Services);
                return result;
            }
            catch (Exception e)
            {
                Services.Log(LogLevel.Warning, "The journal of the grain cannot be read or written now: {0}", e.Message);
                LastPrimaryIssue.Record(new JournalFailure { Exception = e }, Host, Services);
                if (_callers.TryFail(e))
                {
                    throw;
                }
            }

            await LastPrimaryIssue.DelayBeforeRetry().ConfigureAwait(true);
        }
    }
}

[GenerateSerializer, Alias("lattice.journal-failure")]
internal sealed class JournalFailure : PrimaryOperationFailed
{
    public override string ToString() => Exception.Message;
}
