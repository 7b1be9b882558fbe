using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Layouts;
using Lattice.Orleans.States;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Indexes;

/// <summary>
/// Follows the layout for one storage. Before the silo writes a state, it has announced its indexes, and has made all other indexes of its
/// states incomplete. It does that again if its announcement may have expired.
/// </summary>
internal sealed class StorageLayout(
    string storage,
    StateRecords states,
    StateIndex[] declared,
    IndexMarks marks,
    Announcer announcer,
    TimeProvider time,
    ILogger logger
) : Upkeep($"the grain storage '{storage}'", time, logger)
{
    private const long Never = long.MinValue;

    // The rest of an announcement's life is left for the writes that are under way.
    private static readonly TimeSpan Lease = SiloAnnouncement.TimeToLive * 2 / 3;

    private readonly Lock _gate = new();
    private Task _refresh = Task.CompletedTask;
    private long _announcedAt = Never;

    /// <summary>Whether <see cref="RequireAnnouncedAsync"/> has nothing to do.</summary>
    public bool AllowsWrites => IsAnnounced || !HasWork;

    private bool IsAnnounced => Volatile.Read(ref _announcedAt) is not Never and var at && Time.GetElapsedTime(at) < Lease;

    private bool HasWork => declared.Length > 0 || states.Kinds.Any();

    /// <summary>Call it before each write of a state.</summary>
    public ValueTask RequireAnnouncedAsync(CancellationToken cancellation) =>
        AllowsWrites ? ValueTask.CompletedTask : new ValueTask(RefreshAsync(cancellation));

    /// <summary>Call it before entries are computed. Their keys come from the layout.</summary>
    public ValueTask RequireFollowedAsync(CancellationToken cancellation) =>
        Volatile.Read(ref _announcedAt) != Never ? ValueTask.CompletedTask : RequireAnnouncedAsync(cancellation);

    /// <summary>Concurrent callers share one refresh.</summary>
    public Task RefreshAsync(CancellationToken cancellation)
    {
        lock (_gate)
        {
            _refresh = _refresh.IsCompleted ? Task.Run(RefreshNowAsync, CancellationToken.None) : _refresh;
            return _refresh.WaitAsync(cancellation);
        }
    }

    /// <summary>Whether this silo writes states of an index, but not its entries.</summary>
    public bool Breaks(IndexLayout index) =>
        states.Kinds.Any(kind => index.Kinds.Contains(kind.ToString())) && !Array.Exists(declared, own => own.Layout?.Id == index.Id);

    public async Task<Layout> UpdateAsync(Func<Layout, Layout> change, CancellationToken cancellation)
    {
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        return await new LayoutRecords(lattice, states.Service).UpdateAsync(change, cancellation).ConfigureAwait(false);
    }

    public async Task<IndexLayout[]> ReadAsync(CancellationToken cancellation) =>
        (await UpdateAsync(layout => layout, cancellation).ConfigureAwait(false)).Indexes;

    protected override async Task<TimeSpan> StepAsync(CancellationToken cancellation)
    {
        if (HasWork)
        {
            await RefreshAsync(cancellation).ConfigureAwait(false);
        }

        return Announcer.Interval;
    }

    /// <inheritdoc/>
    protected override async Task WithdrawAsync(CancellationToken cancellation)
    {
        if (HasWork)
        {
            await announcer.WithdrawAsync(await states.ConnectAsync().ConfigureAwait(false), cancellation).ConfigureAwait(false);
        }
    }

    private async Task RefreshNowAsync()
    {
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        long began = Time.GetTimestamp();
        string?[] followed = [.. declared.Select(index => index.Layout?.Id)];
        bool isFirst = Volatile.Read(ref _announcedAt) == Never;
        List<IndexLayout> found = isFirst
            ? await StoredIndexes.FindAsync(lattice, states, storage, CancellationToken.None).ConfigureAwait(false)
            : [];
        await BindAsync(found).ConfigureAwait(false);
        await AnnounceAsync(lattice).ConfigureAwait(false);

        // An index that is missing from this read is proposed later, so its builder sees the announcement.
        IndexLayout[] stored = await ReadAsync(CancellationToken.None).ConfigureAwait(false);
        bool wasUnseen = !IsAnnounced || !followed.SequenceEqual(declared.Select(index => index.Layout?.Id));
        await InvalidateAsync(lattice, stored, wasUnseen).ConfigureAwait(false);
        Volatile.Write(ref _announcedAt, began);
    }

    private async Task BindAsync(List<IndexLayout> found)
    {
        IndexBinding? binding = null;
        await UpdateAsync(Bind, CancellationToken.None).ConfigureAwait(false);
        Array.ForEach(declared, index => index.Follow(binding!.Of(index)));

        Layout Bind(Layout layout)
        {
            binding = new IndexBinding(
                layout.Indexes.UnionBy(found, index => index.Id),
                declared,
                layout.States.Where(state => state.Storage == storage)
            );
            return binding.Indexes.SequenceEqual(layout.Indexes) ? layout : layout with { Indexes = [.. binding.Indexes] };
        }
    }

    private async Task AnnounceAsync(ILatticeClient lattice)
    {
        StateIndex[] followed = Array.FindAll(declared, index => index.Layout is not null);
        var own = new AnnouncedStorage(
            [.. states.Kinds.Select(kind => kind.ToString())],
            [.. followed.Select(index => new AnnouncedIndex(index.Keys.Id, index.DisagreesWith))]
        );
        await announcer.AnnounceAsync(lattice, announcer.Plain with { Storage = own }, CancellationToken.None).ConfigureAwait(false);
        await Task.WhenAll(followed.Select(index => marks.MarkAsync(lattice, index, CancellationToken.None))).ConfigureAwait(false);
    }

    /// <param name="lattice">The client.</param>
    /// <param name="stored">The indexes of the layout.</param>
    /// <param name="wasUnseen">Whether a build may have begun without knowing this silo.</param>
    private async Task InvalidateAsync(ILatticeClient lattice, IndexLayout[] stored, bool wasUnseen)
    {
        bool hasStoppedClaims = false;
        foreach (IndexLayout index in stored.Where(index => index.Phase != IndexPhase.Dropped))
        {
            var record = new ProgressRecord(states, IndexKeys.Of(states.Service, index.Id));
            string[] own = [.. declared.Where(one => one.Layout?.Id == index.Id).SelectMany(one => one.LocalKinds).Select(k => $"{k}")];
            if (Breaks(index))
            {
                hasStoppedClaims |= await record.ResetAsync(index, progress => wasUnseen || progress.HasAdvanced).ConfigureAwait(false);
            }
            else if (wasUnseen && own.Length > 0)
            {
                hasStoppedClaims |= await record.ResetAsync(index, progress => own.Except(progress.Kinds).Any()).ConfigureAwait(false);
            }
        }

        if (hasStoppedClaims)
        {
            await Task.Delay(UniqueClaims.Lease, Time).ConfigureAwait(false);
        }
    }
}
