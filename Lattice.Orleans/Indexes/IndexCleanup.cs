using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Layouts;
using Lattice.Orleans.States;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Indexes;

/// <summary>Deletes the indexes of this silo's states that no running silo has any more.</summary>
internal sealed partial class IndexCleanup(StorageLayout layout, StateRecords states, IndexSilos silos, ILogger logger)
    : Upkeep("removed indexes", layout.Time, logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan MembershipPolling = TimeSpan.FromSeconds(1);

    private readonly ILogger _logger = logger;
    private (MembershipVersion Membership, long At)? _examined;

    protected override async Task<TimeSpan> StepAsync(CancellationToken cancellation)
    {
        MembershipVersion membership = silos.Version;
        if (states.Kinds.Any() && (_examined is not { } last || last.Membership != membership || Time.GetElapsedTime(last.At) > Interval))
        {
            await ExamineAllAsync(cancellation).ConfigureAwait(false);
            _examined = (membership, Time.GetTimestamp());
        }

        return MembershipPolling;
    }

    private async Task ExamineAllAsync(CancellationToken cancellation)
    {
        await layout.RequireAnnouncedAsync(cancellation).ConfigureAwait(false);
        foreach (IndexLayout index in await layout.ReadAsync(cancellation).ConfigureAwait(false))
        {
            if (layout.Breaks(index) && await IsRemovedAsync(index, cancellation).ConfigureAwait(false))
            {
                await DropAsync(index, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>A suspension may come from a silo that cannot be seen.</summary>
    private async Task<bool> IsRemovedAsync(IndexLayout index, CancellationToken cancellation)
    {
        var record = new ProgressRecord(states, IndexKeys.Of(states.Service, index.Id));
        return index.Phase == IndexPhase.Dropped
            || (
                !IndexProgress.Decode(await record.ReadAsync(cancellation).ConfigureAwait(false)).IsSuspended
                && !(await silos.SurveyAsync(index, cancellation).ConfigureAwait(false)).IsWanted
            );
    }

    /// <summary>The index is incomplete before it loses an entry. It leaves the layout last, so another silo can continue.</summary>
    private async Task DropAsync(IndexLayout index, CancellationToken cancellation)
    {
        var keys = IndexKeys.Of(states.Service, index.Id);
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        await layout
            .UpdateAsync(stored => stored.With(index.Id, known => known with { Phase = IndexPhase.Dropped, Obstacle = null }), cancellation)
            .ConfigureAwait(false);
        await lattice.PutAsync(keys.Progress, ProgressRecord.StartOf(index).Encode(), cancellation: cancellation).ConfigureAwait(false);
        await lattice.DeleteRangeAsync(KeyRange.Prefix(keys.Silos), cancellation).ConfigureAwait(false);
        long entries = await lattice.DeleteRangeAsync(KeyRange.Prefix(keys.Entries), cancellation).ConfigureAwait(false);
        await lattice.DeleteAsync(keys.Progress, cancellation).ConfigureAwait(false);
        await layout.UpdateAsync(Remove, cancellation).ConfigureAwait(false);
        LogDeleted(keys, entries);

        Layout Remove(Layout stored) =>
            stored with
            {
                Indexes = Array.FindAll(stored.Indexes, known => (known.Id, known.Phase) != (index.Id, IndexPhase.Dropped)),
            };
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "No silo has the index {Index} any more. Its {Entries} entries were deleted")]
    private partial void LogDeleted(IndexKeys index, long entries);
}
