using Lattice.Orleans.States;
using Microsoft.Extensions.Logging;
using Orleans.EventSourcing;
using Orleans.EventSourcing.Common;

namespace Lattice.Orleans.Journals;

/// <summary>
/// Connects a <c>JournaledGrain</c> to its records. Like Orleans' providers, it repeats a failed read or write until it succeeds, and tells
/// the grain through <c>OnConnectionIssue</c>. It runs in the grain's context.
/// </summary>
internal sealed class JournalAdaptor<TView, TEvent>(
    ILogViewAdaptorHost<TView, TEvent> host,
    TView initialState,
    ILogConsistencyProtocolServices services,
    GrainJournal journal,
    LatticeLogConsistencyOptions options
) : PrimaryBasedLogViewAdaptor<TView, TEvent, SubmissionEntry<TEvent>>(host, initialState, services), ILogViewUpdate<TEvent>
    where TView : class, new()
    where TEvent : class
{
    // Below the 4 MiB of a command.
    private const int MaxAppendBytes = 3_000_000;
    private const int MaxEventBytes = 4_100_000;

    private readonly HashSet<Type> _readable = [];
    private TView _view = null!;
    private JournalHead _head;
    private int _snapshotVersion;

    void ILogViewUpdate<TEvent>.Submit(TEvent entry) => Submit(Storable(entry));

    void ILogViewUpdate<TEvent>.SubmitRange(IEnumerable<TEvent> entries) => SubmitRange([.. entries.Select(Storable)]);

    Task<bool> ILogViewUpdate<TEvent>.TryAppend(TEvent entry) => TryAppend(Storable(entry));

    Task<bool> ILogViewUpdate<TEvent>.TryAppendRange(IEnumerable<TEvent> entries) => TryAppendRange([.. entries.Select(Storable)]);

    public override async Task<IReadOnlyList<TEvent>> RetrieveLogSegment(int fromVersion, int length)
    {
        // JournaledGrain passes the end, whatever the name says.
        var events = new List<TEvent>();
        await ReadAsync(_head, fromVersion, length, events.Add).ConfigureAwait(true);
        return events;
    }

    protected override void InitializeConfirmedView(TView initialstate) =>
        (_view, _snapshotVersion, _head) = (initialstate, 0, _head with { Version = 0 });

    protected override TView LastConfirmedView() => _view;

    protected override int GetConfirmedVersion() => _head.Version;

    protected override SubmissionEntry<TEvent> MakeSubmissionEntry(TEvent entry) => new() { Entry = entry };

    protected override async Task ClearPrimaryLogAsync(CancellationToken cancellationToken) =>
        _head = await journal.ClearAsync(cancellationToken).ConfigureAwait(true);

    protected override Task ReadAsync() => RepeatAsync(LoadAsync);

    protected override async Task<int> WriteAsync()
    {
        // First, because Orleans expects no other call of the grain between a new version and the return.
        if (_head.Version - _snapshotVersion >= options.SnapshotInterval)
        {
            await SaveSnapshotAsync().ConfigureAwait(true);
        }

        List<TEvent> events = [.. GetCurrentBatchOfUpdates().Select(submitted => submitted.Entry!)];
        for (int done = 0; done < events.Count; )
        {
            JournalAppend append = await RepeatAsync(() => Task.FromResult(Prepare(events[done..]))).ConfigureAwait(true);
            if (await RepeatAsync(() => journal.AppendAsync(append)).ConfigureAwait(true) is { } after)
            {
                events.GetRange(done, append.Events).ForEach(next => Apply(_view, next));
                (_head, done) = (after, done + append.Events);
                continue;
            }

            // Orleans confirms all events of a write or none, so those that have needed several appends continue.
            await ReadAsync().ConfigureAwait(true);
            if (done == 0)
            {
                return 0;
            }
        }

        return events.Count;
    }

    /// <summary>The events are enough without it, so a failure only makes activations slower.</summary>
    private async Task SaveSnapshotAsync()
    {
        _snapshotVersion = _head.Version;
        try
        {
            await journal.WriteSnapshotAsync(_head, Serialize(_view, [_view]).ToMemory()).ConfigureAwait(true);
        }
        catch (Exception e)
        {
            Services.Log(LogLevel.Warning, "The snapshot of the grain was not saved: {0}", e.Message);
        }
    }

    /// <summary>Reads the first item of each type again: Orleans' JSON serializer writes types that it refuses to read.</summary>
    private BinaryData Serialize<T>(T value, IReadOnlyList<object> items)
    {
        BinaryData bytes = options.GrainStorageSerializer.Serialize(value);
        if (!items.All(item => _readable.Contains(item.GetType())))
        {
            options.GrainStorageSerializer.Deserialize<T>(bytes);
            _readable.UnionWith(items.Select(item => item.GetType()));
        }

        return bytes;
    }

    /// <summary>Orleans cannot take back an event that it has queued, and would repeat its write forever.</summary>
    private TEvent Storable(TEvent next)
    {
        BinaryData bytes = Serialize<List<TEvent>>([next], [next]);
        int length =
            bytes.Length > MaxEventBytes && options.Compress ? StateCompression.TryCompress(bytes)?.Length ?? bytes.Length : bytes.Length;
        return length <= MaxEventBytes
            ? next
            : throw new ArgumentException(
                $"The event {next.GetType().Name} of the grain {Services.GrainId} has {length} bytes; the limit is {MaxEventBytes}. "
                    + "None of the events was raised. Split it into smaller ones."
            );
    }

    private JournalAppend Prepare(List<TEvent> events)
    {
        BinaryData bytes = Serialize(events, events);
        return bytes.Length > MaxAppendBytes && events.Count > 1
            ? Prepare(events[..(events.Count / 2)])
            : journal.Prepare(_head, events.Count, bytes.ToMemory());
    }

    private async Task<bool> LoadAsync()
    {
        JournalHead head = await journal.ReadHeadAsync().ConfigureAwait(true);
        if (head != _head)
        {
            (int version, ReadOnlyMemory<byte> state) = await journal.ReadSnapshotAsync(head).ConfigureAwait(true);
            TView view = version == 0 ? InitialState : options.GrainStorageSerializer.Deserialize<TView>(new BinaryData(state))!;
            await ReadAsync(head, version, head.Version, next => Apply(view, next)).ConfigureAwait(true);
            (_view, _head, _snapshotVersion) = (view, head, version);
        }

        return true;
    }

    /// <summary>Reads the events after one version, up to another.</summary>
    private async Task ReadAsync(JournalHead head, int version, int end, Action<TEvent> take)
    {
        if (version < end)
        {
            await foreach ((int last, ReadOnlyMemory<byte> bytes) in journal.ReadAsync(head, version).ConfigureAwait(true))
            {
                List<TEvent> events = options.GrainStorageSerializer.Deserialize<List<TEvent>>(new BinaryData(bytes))!;
                for (int first = last - events.Count; first <= version && version < Math.Min(last, end); version++)
                {
                    take(events[version - first]);
                }

                if (version < last || version == end)
                {
                    break;
                }
            }
        }

        if (version < end)
        {
            throw new InvalidOperationException(
                $"The event {version + 1} of the grain {Services.GrainId} is missing. Restore its records."
            );
        }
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
