using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Replication;
using Lattice.Core.State;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Sharding;

/// <summary>
/// Moves slots from a group that this node leads to another group, while clients read and write:
/// <list type="number">
/// <item>The target records that it receives the slots. The source begins to remember which of their records change.</item>
/// <item>The records are copied, then again those that changed meanwhile, until few are left (<see cref="CatchUp"/>). The target verifies
/// each page (<see cref="CopyDigest"/>).</item>
/// <item>The source gives the slots up, unless a backup takes its snapshots. From here on no group serves them.</item>
/// <item>The target gets the last changes. The source verifies the copy against its stored digests. Then the target owns the slots.</item>
/// <item>The catalog assigns the slots to the target, and the source deletes their records.</item>
/// </list>
/// Every step is a compare-and-set of a <see cref="SlotTable"/>. After an interruption, <see cref="RunAsync"/> finds out from both tables
/// how far the move came. It completes the move if the target owns the slots, and otherwise returns them to the source first.
/// </summary>
/// <param name="source">Accesses the source on this node.</param>
/// <param name="target">The slot table of the target.</param>
/// <param name="catalog">Changes the catalog.</param>
/// <param name="order">The move.</param>
internal sealed class SlotMover(LocalGroup source, SlotTableClient target, CatalogClient catalog, SlotMoveOrder order)
{
    // The slots are unavailable while the last changes are copied.
    private const double FewPages = 0.5;

    // Above this, a page of changes follows each page of the first pass, so that they do not pile up.
    private const double ManyPages = 5;

    // Above this, the first pass waits. It is half of what the journal can remember.
    private const double MaxPages = MoveJournal.MaxKeys / 2 / SlotReader.MaxOperations;

    // As much as the clock of a group may change with its leader.
    private const ulong ClockToleranceMs = 500;

    // Each look for an operator's cancellation costs an entry of the system group.
    private const int BatchesPerLook = 32;

    private readonly SlotSet _slots = SlotSet.Of(order.Contains);

    // Reported only after the slots are back, because a pause follows the report.
    private SlotMoveException? _failure;

    // Whether the failure would recur for a long time, so that the order is dropped.
    private bool _isCancelled;

    // The term in which this node began to copy.
    private ulong? _term;

    private long _rejectedBatches;

    /// <summary>Moves the slots. Returns when the catalog no longer contains the move.</summary>
    /// <exception cref="LeadershipLostException">This node no longer leads the source.</exception>
    /// <exception cref="SlotMoveException">The attempt failed. The source owns the slots again.</exception>
    public async Task RunAsync()
    {
        try
        {
            while (!await TryMoveAsync().ConfigureAwait(false))
            {
                if (_failure is null)
                {
                    await source.NextTickAsync().ConfigureAwait(false);
                }
            }
        }
        finally
        {
            // Otherwise it would remember the deletion of every record that moved.
            source.Do(static group => group.State.Journal = null);
        }

        if (_failure is not null)
        {
            throw new SlotMoveException(
                $"An attempt to move slots from group {order.From} to group {order.To} was ended, and its copy is discarded. "
                    + $"{_failure.Message} No data is lost."
                    + (_isCancelled ? "" : " If this repeats, check the nodes of both groups with 'lattice admin verify'."),
                _failure
            )
            {
                IsCancelled = _isCancelled,
            };
        }
    }

    private async Task<bool> TryMoveAsync()
    {
        SlotTable own = await source.Table.ReadAsync().ConfigureAwait(false);
        SlotTable to = await target.ReadAsync().ConfigureAwait(false);

        // In this order: if another node completes the move after this check, the tables have changed, and no step succeeds.
        if ((await catalog.ReadAsync().ConfigureAwait(false)).NextMove?.Id != order.Id)
        {
            return true;
        }

        if (own.Move is { Role: SlotMoveRole.Source } earlier && !earlier.Slots.Equals(_slots))
        {
            return await CancelForEarlierMoveAsync(order.From, to).ConfigureAwait(false);
        }

        if (to.Owned.Contains(_slots))
        {
            // Another leader may have given the slots up since the first read. The source would then never complete the move.
            return await source.Table.ReadAsync().ConfigureAwait(false) == own && await CompleteAsync(own).ConfigureAwait(false);
        }

        if (to.Move is { Role: SlotMoveRole.Target })
        {
            // An earlier attempt was interrupted. From here on it cannot make the target own the slots.
            await target.ReplaceAsync(to, to with { Move = null, HasLeftovers = true }, []).ConfigureAwait(false);
            return false;
        }

        if (own.Move is { Role: SlotMoveRole.Source } given)
        {
            await source.Table.ReplaceAsync(own, own with { Owned = own.Owned.Union(given.Slots), Move = null }, []).ConfigureAwait(false);
            return false;
        }

        if (!own.Owned.Contains(_slots))
        {
            // Another move was faster: there is nothing to do.
            return await DropOrderAsync(to).ConfigureAwait(false);
        }

        if (to.Move is { Role: SlotMoveRole.Source })
        {
            return await CancelForEarlierMoveAsync(order.To, to).ConfigureAwait(false);
        }

        if (await catalog.IsCancelledAsync(order).ConfigureAwait(false))
        {
            return await DropOrderAsync(to).ConfigureAwait(false);
        }

        if (_failure is not null)
        {
            return !_isCancelled || await DropOrderAsync(to).ConfigureAwait(false);
        }

        try
        {
            target.OnDiskFull = ThrowIfCancelledAsync;

            // The leader of the target deletes the leftovers of an earlier attempt first.
            return to is { HasLeftovers: false, Move: null } && await MoveAsync(own, to).ConfigureAwait(false);
        }
        catch (SlotMoveException e)
        {
            _failure = e;
            return false;
        }
        finally
        {
            // The end of an attempt has to wait in any case.
            target.OnDiskFull = null;
        }
    }

    /// <summary>The group must not get the slots of that move back: another group may have served them since.</summary>
    private Task<bool> CancelForEarlierMoveAsync(uint group, SlotTable to)
    {
        _isCancelled = true;
        _failure = new SlotMoveException(
            $"Group {group} has missed the end of an earlier move, as after a restore from backups of different ages. "
                + "The move is cancelled."
        );
        return DropOrderAsync(to);
    }

    /// <summary>The copy may have filled the target's disks. It would then wait for space that only its cancellation frees.</summary>
    /// <exception cref="SlotMoveException">An operator has cancelled the move.</exception>
    private async Task ThrowIfCancelledAsync()
    {
        if (++_rejectedBatches % BatchesPerLook == 0 && await catalog.IsCancelledAsync(order).ConfigureAwait(false))
        {
            _isCancelled = true;
            throw new SlotMoveException($"An operator has cancelled the move while the disks of group {order.To} were full.");
        }
    }

    private async Task<bool> MoveAsync(SlotTable own, SlotTable to)
    {
        if (to.Owned.Overlaps(_slots))
        {
            _isCancelled = true;
            throw new SlotMoveException(
                "Both groups own some of the slots, as after a restore from backups of different ages. The move is cancelled. "
                    + "'lattice status' shows what to do."
            );
        }

        SlotTable? receiving = await target
            .ReplaceAsync(to, to with { Move = new SlotMove(SlotMoveRole.Target, order.From, _slots) }, [])
            .ConfigureAwait(false);
        if (receiving is null || !await KeepOrderAsync().ConfigureAwait(false) || !await CheckClocksAsync(receiving).ConfigureAwait(false))
        {
            return false;
        }

        MoveJournal journal = await ReadAsync(group => group.State.Journal = new MoveJournal(_slots)).ConfigureAwait(false);
        receiving = await CopyAsync(receiving, journal).ConfigureAwait(false);
        SlotTable giving = own with { Owned = own.Owned.Except(_slots), Move = new SlotMove(SlotMoveRole.Source, order.To, _slots) };
        SlotTable? given = null;
        while (given is null)
        {
            if (
                receiving is null
                || await catalog.IsCancelledAsync(order).ConfigureAwait(false)
                || !await CheckClocksAsync(receiving).ConfigureAwait(false)
            )
            {
                return false;
            }

            receiving = await CopyChangesAsync(receiving, journal, new CatchUp(journal, FewPages).IsDone).ConfigureAwait(false);
            if (receiving is null || journal.IsIncomplete)
            {
                return false;
            }

            given = await source.Table.ReplaceAsync(own, giving, [], Condition.IsAbsent(SystemKeys.Barrier)).ConfigureAwait(false);
            if (given is null && !await WaitForBackupAsync(own).ConfigureAwait(false))
            {
                return false;
            }
        }

        receiving = await CopyChangesAsync(receiving, journal, _ => journal.Count == 0).ConfigureAwait(false);
        if (receiving is null || !await SwitchAsync(receiving, journal).ConfigureAwait(false))
        {
            return false;
        }

        return await CompleteAsync(given).ConfigureAwait(false);
    }

    /// <summary>
    /// Writes the catalog again, so that a former leader's <see cref="DropOrderAsync"/> that is still on its way fails. A later one sees
    /// that the target receives slots. Returns false if the order was dropped already.
    /// </summary>
    private Task<bool> KeepOrderAsync() => catalog.ChangeAsync(now => now.NextMove?.Id == order.Id ? now : null);

    /// <summary>Ends the move without moving the slots. Returns false if another attempt may have begun.</summary>
    private Task<bool> DropOrderAsync(SlotTable to) =>
        catalog.ChangeAsync(
            now => now.NextMove?.Id == order.Id ? now.CompleteMove() : null,
            holds: async () => await target.ReadAsync().ConfigureAwait(false) == to
        );

    /// <summary>Waits a moment. Returns false if it was not a backup that kept the source from giving up its slots.</summary>
    private async Task<bool> WaitForBackupAsync(SlotTable own)
    {
        await source.NextTickAsync().ConfigureAwait(false);
        return await source.Table.ReadAsync().ConfigureAwait(false) == own;
    }

    /// <summary>
    /// Records keep their expiry times, and the target continues with the later of both clocks. So the records of the group whose clock is
    /// behind would expire early. Returns false if the move was interrupted.
    /// </summary>
    /// <exception cref="SlotMoveException">The clocks differ.</exception>
    private async Task<bool> CheckClocksAsync(SlotTable receiving)
    {
        ulong before = await ReadSourceClockAsync().ConfigureAwait(false);
        if (await target.ReadClockAsync(receiving).ConfigureAwait(false) is not { } other)
        {
            return false;
        }

        ulong after = await ReadSourceClockAsync().ConfigureAwait(false);
        _isCancelled = other > after + ClockToleranceMs || (other + ClockToleranceMs < before && !receiving.Owned.IsEmpty);
        return !_isCancelled
            ? true
            : throw new SlotMoveException(
                $"The clocks of the groups differ by {(other > after ? other - after : before - other) / 1000.0:0.#} s, so records would "
                    + "expire early. The move is cancelled. Check the clocks of the nodes, and repeat it when 'lattice status' shows no "
                    + "clock that is ahead."
            );
    }

    private async Task<ulong> ReadSourceClockAsync()
    {
        // The clock of the state only advances with an entry.
        await source.Table.ReadAsync().ConfigureAwait(false);
        return await source.RunAsync(static group => group.State.ClockMs).ConfigureAwait(false);
    }

    /// <summary>Makes the target own the slots, if it has the records of the source. Returns false if the move was interrupted.</summary>
    private async Task<bool> SwitchAsync(SlotTable receiving, MoveJournal journal)
    {
        (bool matches, ulong clockMs, ulong revision, TopicTable topics) = await ReadAsync(group =>
            {
                StateMachine state = group.State;
                return (journal.MatchesStoredDigests(state.Records), state.ClockMs, state.Revision, state.SystemRecords.History.Topics);
            })
            .ConfigureAwait(false);
        if (journal.IsIncomplete)
        {
            return false;
        }

        if (!matches || receiving.Move!.Digest != journal.Digest)
        {
            throw new SlotMoveException("The records that were copied do not have the digest of the source's records.");
        }

        await target.AddTopicsAsync(topics).ConfigureAwait(false);
        SlotTable owning = receiving with { Owned = receiving.Owned.Union(_slots), Move = null, ClockMs = clockMs, Revision = revision };
        return await target.ReplaceAsync(receiving, owning, []).ConfigureAwait(false) is not null;
    }

    /// <summary>Copies all records once. Returns the target's new table; null if the move was interrupted or cancelled.</summary>
    private async Task<SlotTable?> CopyAsync(SlotTable? receiving, MoveJournal journal)
    {
        for (long batches = 1; journal.Next is not null && receiving is not null; batches++)
        {
            if (batches % BatchesPerLook == 0 && await catalog.IsCancelledAsync(order).ConfigureAwait(false))
            {
                return null;
            }

            receiving = await CopyNextPagesAsync(receiving, journal).ConfigureAwait(false);
            if (receiving is not null)
            {
                List<Operation> changes = await ReadChangesAsync(journal, _ => journal.Pages <= ManyPages).ConfigureAwait(false);
                receiving = await ImportAsync(receiving, journal, changes).ConfigureAwait(false);
            }

            receiving = await CopyChangesAsync(receiving, journal, new CatchUp(journal, MaxPages).IsDone).ConfigureAwait(false);
            await source.Pace.AfterPageAsync().ConfigureAwait(false);
        }

        return receiving;
    }

    private async Task<SlotTable?> CopyNextPagesAsync(SlotTable receiving, MoveJournal journal)
    {
        List<TableChange> pages = [];
        while (journal.Next is not null && source.Pace.HasRoomAfter(pages.ConvertAll(page => page.Operations)))
        {
            List<Operation> records = await ReadAsync(group => SlotReader.ReadRecords(group.State, journal)).ConfigureAwait(false);
            pages.Add(new TableChange(WithDigestOf(journal, receiving), records));
        }

        pages.RemoveAll(page => page.Operations.Count == 0);
        return pages.Count == 0 ? receiving : await target.ReplaceAsync(receiving, pages).ConfigureAwait(false);
    }

    private static SlotTable WithDigestOf(MoveJournal journal, SlotTable receiving) =>
        receiving with
        {
            Move = receiving.Move! with { Digest = journal.Digest },
        };

    /// <summary>Copies changed records again until a condition holds in the source's loop.</summary>
    private async Task<SlotTable?> CopyChangesAsync(SlotTable? receiving, MoveJournal journal, Func<ReplicaLoop, bool> isDone)
    {
        while (receiving is not null)
        {
            List<Operation> changes = await ReadChangesAsync(journal, isDone).ConfigureAwait(false);
            if (changes.Count == 0)
            {
                break;
            }

            receiving = await ImportAsync(receiving, journal, changes).ConfigureAwait(false);
        }

        return receiving;
    }

    private Task<List<Operation>> ReadChangesAsync(MoveJournal journal, Func<ReplicaLoop, bool> isDone) =>
        ReadAsync(group => isDone(group) ? [] : SlotReader.ReadChanges(group.State, journal));

    /// <summary>Reads the source in its loop, unless another node has led it meanwhile: that one may have ended the attempt.</summary>
    private async Task<T> ReadAsync<T>(Func<ReplicaLoop, T> read)
    {
        (ulong term, T result) = await source.RunAsync(group => (group.Raft.Term, read(group))).ConfigureAwait(false);
        _term ??= term;
        return term == _term ? result : throw new LeadershipLostException();
    }

    /// <summary>Writes records to the target. Returns its new table; null if the move was interrupted.</summary>
    private async Task<SlotTable?> ImportAsync(SlotTable receiving, MoveJournal journal, List<Operation> records) =>
        records.Count == 0
            ? receiving
            : await target.ReplaceAsync(receiving, WithDigestOf(journal, receiving), records).ConfigureAwait(false);

    /// <summary>Publishes the new owner first, so that clients find the slots. Then the source can delete the records.</summary>
    /// <returns>False if the table of the source has changed. It may be that of a later move by now.</returns>
    private async Task<bool> CompleteAsync(SlotTable own)
    {
        ulong nowMs = await source.RunAsync(static group => group.State.ClockMs).ConfigureAwait(false);
        await catalog.ChangeAsync(now => now.NextMove?.Id == order.Id ? now.Reassign(nowMs) : null).ConfigureAwait(false);
        if (own.Move is { Role: SlotMoveRole.Source })
        {
            // The target's table does not change between the switch and this step.
            ulong switchedAt = await target.ReadRevisionAsync().ConfigureAwait(false);
            SlotTable completed = own with { Move = null, HasLeftovers = true, TargetRevision = switchedAt };
            if (await source.Table.ReplaceAsync(own, completed, []).ConfigureAwait(false) is null)
            {
                return false;
            }
        }

        await catalog.ChangeAsync(now => now.NextMove?.Id == order.Id ? now.CompleteMove() : null).ConfigureAwait(false);
        return true;
    }
}
