using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Cli.Output;
using Lattice.Client.Core.Applications;
using Lattice.Core.Replay;
using Lattice.Node.Withdrawals;

namespace Lattice.Cli.Archives;

/// <summary>
/// <c>lattice archive verify</c> without a time. If a copy has written to the target, nothing there tells which timeline is that of
/// production. So it checks all current ones.
/// </summary>
internal sealed class ArchiveVerification(Shell shell, OpenArchive source, Func<ReplayReport, Task> printReplay)
{
    private bool _hasHoles;
    private bool _hasUnreadableObjects;

    /// <summary>Whether to read the objects again that an earlier verification has read.</summary>
    public bool ReadsAll { get; init; }

    /// <summary>The id of the running cluster that has this target; null: unknown.</summary>
    public ulong? ClusterId { get; init; }

    /// <summary>Returns whether everything is intact, and the cluster still writes to the archive.</summary>
    /// <exception cref="ArchiveException">The newest moment cannot be restored.</exception>
    public async Task<bool> RunAsync()
    {
        ulong beganMs = Moment.Of(TimeProvider.System.GetUtcNow());
        ulong sinceMs = ReadsAll ? 0 : await source.Root.FindVerificationAsync(beganMs);
        List<TimelineRange> chosen = await source.ListAsync();
        TimelineRange[] current = TimelineSelection.Current(chosen);
        foreach (TimelineRange range in current)
        {
            await ReplayEndAsync(range);
            foreach (Timeline timeline in Lineage.Of(range.Timeline, chosen.Select(each => each.Timeline)))
            {
                await ExamineAsync(chosen.Single(each => each.Timeline == timeline), sinceMs, isReplayed: timeline == range.Timeline);
            }
        }

        if (_hasUnreadableObjects && ReadsAll)
        {
            await WithdrawRecordsAsync();
        }

        string? problem = ArchiveCurrency.FindProblem(
            current.Select(range => (range.Timeline.Header.ClusterId, range.ToMs)),
            ClusterId,
            beganMs
        );
        if (problem is not null && source.OnlyTimeline is null)
        {
            await shell.Error.WriteLineAsync($"lattice: {problem}");
            return false;
        }

        TimelineRange[] allCurrent = TimelineSelection.Current(await source.ListAllAsync());
        if (!current.SequenceEqual(allCurrent))
        {
            await shell.Error.WriteLineAsync(
                "lattice: The nodes' metric will not show this verification, which has left out a current timeline."
            );
        }
        else if (problem is not null)
        {
            await shell.Error.WriteLineAsync("lattice: The nodes' metric will not show this verification of an archive that has ended.");
        }
        else if (!_hasUnreadableObjects && !source.HasWarned)
        {
            // The next verification skips the objects that a recorded one has read. It finds a hole again by itself.
            await RecordAsync(beganMs);
        }

        return !_hasHoles && !_hasUnreadableObjects && !source.HasWarned;
    }

    private async Task ReplayEndAsync(TimelineRange range)
    {
        (Timeline timeline, ulong atMs) = TimelineSelection.Latest([range]);
        using RestoredState state = await source.RestoreOnceAsync(new ArchivedMoment(timeline, atMs));
        state.CheckRecords();
        await printReplay(ReplayReport.Of(state));
        if (await FindProblemOfErasuresAsync(state, timeline.Header.ClusterId) is { } problem)
        {
            _hasUnreadableObjects = true;
            await shell.Error.WriteLineAsync($"lattice: {problem} A restore needs it to leave erased grains out.");
        }
    }

    private async Task<string?> FindProblemOfErasuresAsync(RestoredState state, ulong cluster)
    {
        ArchivedWithdrawals listed = await ArchivedWithdrawals.ReadAsync(source.Root, cluster);
        bool isNeedless = listed.Numbers is [] && state.Records([]).All(found => ProviderRecords.ServiceOfData(found.Key.Span) is null);
        return isNeedless ? null : listed.Problem;
    }

    private async Task ExamineAsync(TimelineRange range, ulong sinceMs, bool isReplayed)
    {
        Timeline timeline = range.Timeline;
        TimelineInventory inventory = await TimelineInventory.OfAsync(timeline);
        await InventoryText.PrintDamageAsync(shell, inventory);

        // An earlier timeline without any moment is what a bucket's rule or the removal of an old key leaves.
        if (inventory.Ranges is not [var first, ..])
        {
            return;
        }

        _hasHoles |= inventory.Damage.Count > 0;
        if (isReplayed || !(range.ToMs < sinceMs))
        {
            var progress = new TransferProgress(shell, $"Reading timeline {timeline.Number}");
            List<string> damage = await ObjectScan.RunAsync(timeline, Math.Max(sinceMs, first.FromMs), isReplayed, bytes =>
                progress.Report(bytes)
            );
            progress.Done();
            foreach (string cause in damage)
            {
                _hasUnreadableObjects = true;
                await shell.Error.WriteLineAsync(
                    $"lattice: {cause} Restore it or its key. Or delete it, so that 'archive list' shows the hole."
                );
            }
        }
    }

    /// <summary>Otherwise the next verification would skip the damaged objects, which an earlier one has found intact.</summary>
    private async Task WithdrawRecordsAsync()
    {
        try
        {
            await source.Root.DeleteVerificationsAsync(beforeMs: ulong.MaxValue);
        }
        catch (IOException e)
        {
            await shell.Error.WriteLineAsync($"lattice: A verification without --all will not find this damage: {e.Message}");
        }
    }

    private async Task RecordAsync(ulong beganMs)
    {
        try
        {
            await source.Root.RecordVerificationAsync(beganMs);
        }
        catch (IOException e)
        {
            await shell.Error.WriteLineAsync($"lattice: The nodes' metric will not show this verification: {e.Message}");
        }
    }
}
