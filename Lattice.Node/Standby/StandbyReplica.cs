using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Divergences;
using Lattice.Core.Histories;
using Lattice.Core.Wire;
using Lattice.Node.Hosting;

namespace Lattice.Node.Standby;

/// <summary>Keeps the state of a standby's node as close to the source as its delay allows, with segments or a snapshot.</summary>
internal sealed class StandbyReplica(NodeInfo node, StandbyDirectory directory, StandbyDevices devices, StandbyLog log) : IAsyncDisposable
{
    private readonly StandbyScrub _scrub = new(devices, node.Standby!.Source);
    private readonly SnapshotLoader _loader = new(directory, devices);
    private long _checkpointedAt = devices.Time.GetTimestamp();
    private long _advancedAt = devices.Time.GetTimestamp();

    // Why the next segment cannot be replayed; null if it can, or does not exist yet.
    private string? _break;
    private bool _lacksKey;
    private bool _isOutdated;

    /// <summary>Null until a snapshot is loaded, and after a failure.</summary>
    public Follower? Follower { get; private set; }

    /// <inheritdoc cref="StandbyStatus.LoadedBytes"/>
    public long? LoadedBytes => _loader.Bytes;

    /// <summary>Whether the segments of its timeline lead to the present state of the primary.</summary>
    public bool IsCurrent { get; private set; }

    /// <summary>Whether it needs a snapshot, or has had no segment for too long.</summary>
    public bool IsUnsettled => !IsCurrent || IsSilent;

    /// <inheritdoc cref="StandbyScrub.HasPassed"/>
    public bool AreRowsChecked => _scrub.HasPassed;

    public bool IsCheckingRows => _scrub.IsRunning;

    /// <summary>The cluster of its state; null if it has none. Any thread.</summary>
    public ulong? ClusterId => directory.File.State?.Timeline.ClusterId;

    private StandbyPolicy Policy => node.Standby!;

    private bool IsSilent => devices.Time.GetElapsedTime(_advancedAt) > Policy.LongestSilence;

    private ulong DelayedMs =>
        Policy.Delay == TimeSpan.Zero ? ulong.MaxValue : Moment.Before(Moment.Of(devices.Time.GetUtcNow()), Policy.Delay);

    /// <exception cref="DamagedRowsException">The rows are damaged.</exception>
    public void Open()
    {
        if (Follower is null && directory.File.State is not null)
        {
            try
            {
                Follower = new Follower(directory, directory.OpenState(), devices.Time);
            }
            catch (StateDivergenceException e)
            {
                throw new DamagedRowsException(e);
            }
        }
    }

    /// <summary>Forgets what is not durable. <see cref="Open"/> continues from the last checkpoint.</summary>
    public async Task CloseAsync()
    {
        await _scrub.StopAsync();
        Follower?.Dispose();
        Follower = null;
    }

    /// <exception cref="DamagedRowsException">The rows are damaged.</exception>
    public async Task ScrubAsync()
    {
        if (Follower is not null && _scrub.IsDueAgain)
        {
            // A promoted node opens the files anew. The engine's caches would hide their damage until then.
            Follower.SaveCheckpoint();
            await CloseAsync();
            Open();
        }

        await (Follower is null ? Task.CompletedTask : _scrub.ContinueAsync(Follower.State, Follower.HasRecentErasure));
    }

    public Task HurryRowCheckAsync() => _scrub.HurryAsync();

    /// <summary>Replays segments for a moment. Returns whether there are more.</summary>
    public async Task<bool> ReplayAsync(SourceWatch source, PromotionOrder? order)
    {
        ulong? followed = directory.File.State?.Timeline.Id;
        Timeline? timeline = source.Survey.Timelines.FirstOrDefault(each => each.Header.Id == followed);
        bool hasMore = timeline is not null && !_isOutdated && await TryReplayAsync(timeline, source, order);
        IsCurrent = timeline is not null && timeline == source.Survey.Current && _break is null;
        if (Follower is not null && devices.Time.GetElapsedTime(_checkpointedAt) >= Policy.CheckpointInterval)
        {
            Follower.SaveCheckpoint();
            _checkpointedAt = devices.Time.GetTimestamp();
        }

        return hasMore;
    }

    /// <summary>Loads a snapshot if the segments do not lead on, and changes to it when it is loaded.</summary>
    public async Task RenewAsync(SourceWatch source)
    {
        if (await _loader.TakeAsync() is { } loaded)
        {
            await ChangeToAsync(loaded);
        }
        else if (!IsCurrent && source.IsFresh && _loader.Bytes is null && FindRefusal(source.Survey) is null)
        {
            Timeline current = source.Survey.Current!;
            if (_loader.TryBegin(current, ChooseAmong(await current.ListSnapshotsAsync(), current)) is { } snapshot)
            {
                log.Loads(Moment.Text(snapshot.TakenMs), current.Number);
            }
        }
    }

    /// <summary>Returns why the node does not advance; null if it does, or has everything.</summary>
    /// <param name="clockError">By how much the node's clock is ahead of the primary's.</param>
    public string? FindProblem(SourceSurvey survey, TimeSpan clockError)
    {
        if (FindRefusal(survey) is { } refusal)
        {
            return refusal;
        }

        if (survey.Rival is { } rival)
        {
            return $"Two histories of the primary write to {Policy.Source.Address}, after a forced election. The standby takes timeline "
                + $"{survey.Current!.Number}, and lacks the writes of timeline {rival.Number}. Choose one with 'lattice status' there. "
                + "This ends 90 s after the last write of the other.";
        }

        if (IsCurrent)
        {
            return DescribeLag(clockError);
        }

        string cause = _break ?? $"The primary writes timeline {survey.Current!.Number}.";
        return _loader switch
        {
            _ when _lacksKey && _break is not null => $"{_break} Add the primary's key to [standby] key_file.",
            { Failure: { } failure } => failure,
            { Bytes: null } when Follower is not null && !_isOutdated => $"{cause} The node waits for a later snapshot{DescribeWait()}",
            _ => _break,
        };

        string DescribeWait() =>
            Policy.Delay == TimeSpan.Zero ? ". 'lattice archive snapshot' on the primary adds one." : " that is as old as its delay.";
    }

    public async ValueTask DisposeAsync()
    {
        await _loader.DisposeAsync();
        await CloseAsync();
    }

    private string? DescribeLag(TimeSpan clockError)
    {
        const string Remedy = "Check 'lattice status' there. If it is lost, run 'lattice admin promote' here.";
        if (IsSilent)
        {
            TimeSpan silence = devices.Time.GetElapsedTime(_advancedAt);
            return $"The primary has added nothing to {Policy.Source.Address} for {silence.TotalSeconds:0} s. {Remedy}";
        }

        // After a restart, or while it catches up, the node has heard no silence.
        TimeSpan lag = devices.Time.GetUtcNow() - clockError - Moment.ToTime(Follower?.UntilMs ?? 0) - Policy.Delay;
        return Follower is not null && lag > Policy.LongestSilence + TimeMargin.LargestError
            ? $"Node {node.Node} is more than {Policy.LongestSilence.TotalSeconds:0} s behind the primary, by its own clock. {Remedy}"
            : null;
    }

    private async Task<bool> TryReplayAsync(Timeline timeline, SourceWatch source, PromotionOrder? order)
    {
        try
        {
            long began = devices.Time.GetTimestamp();
            while (await Follower!.TryReplayNextAsync(timeline, FindBound(order), isFinal: order?.Kind >= OrderKind.Cut))
            {
                (_break, _lacksKey, _advancedAt) = (null, false, devices.Time.GetTimestamp());
                if (devices.Time.GetElapsedTime(began) >= Policy.Source.Pause)
                {
                    return true;
                }
            }

            if (Follower.LacksAnswer)
            {
                return true;
            }

            bool isMissing = Follower.IsAtEnd && timeline == source.Survey.Current && source.LastSegment >= Follower.NextSegment;
            _break = isMissing ? $"Segment {Follower.NextSegment} of timeline {timeline.Number} is missing." : null;

            // A segment that waits for the delay is no silence.
            _advancedAt = Follower is { IsAtEnd: false, Closing: null } ? devices.Time.GetTimestamp() : _advancedAt;
        }
        catch (ArchiveException e)
        {
            (_break, _lacksKey) = (e.Message, e.LacksKey);
        }
        catch (StateFormatException)
        {
            (_isOutdated, _break) = (true, "The primary runs a later version of Lattice, and uses its features. Update this node.");
            Follower!.SaveCheckpoint();
            await CloseAsync();
            Open();
        }

        return false;
    }

    /// <summary>Returns the latest time to replay. A moment before the first history cannot be promoted, so the delay keeps none.</summary>
    private ulong FindBound(PromotionOrder? order)
    {
        ulong requestedMs = order?.AtMs ?? ulong.MaxValue;
        return order?.Kind >= OrderKind.Cut || Follower!.History is null ? requestedMs : Math.Min(requestedMs, DelayedMs);
    }

    /// <summary>Returns why the node must not load a snapshot of the source; null if it may.</summary>
    private string? FindRefusal(SourceSurvey survey)
    {
        const string Return = "'lattice restore N --at latest --replace-promoted'";
        string address = Policy.Source.Address;
        TimelineHeader? own = directory.File.State?.Timeline;
        return (survey.Seal, survey.Current?.Header) switch
        {
            (_, var source) when directory.File.Former is { } former && !Continues(source?.History, former.Successor) =>
                $"{address} does not have the archive of the cluster that has taken over from this node. The node keeps its data, and "
                    + "waits. Check [standby] source here, and 'lattice status' on that cluster. If it is lost for good, stop the nodes "
                    + $"here, and run {Return} for each.",
            ({ } seal, _) when seal.Promotion!.Target is { Length: > 0 } target && target == node.Settings.Archive.Target =>
                $"This site was promoted from {address} at {Moment.Text(seal.BeganMs)}, with the nodes "
                    + $"{string.Join(", ", seal.History!.Branches[^1].Participants.Select(member => member.Node))}. Start those. If their "
                    + "data is lost, restore this site's archive. If that is empty, stop these nodes and those of the former primary, "
                    + $"and run {Return} there. If the other site has taken over again, check 'lattice status' there.",
            ({ } seal, _) =>
                $"A standby was promoted from {address} at {Moment.Text(seal.BeganMs)}, and no cluster has written there since. "
                    + $"{seal.Promotion!.DescribeTarget()} To follow that cluster, set [standby] source to its archive.",
            (_, null) => $"{address} has no archive yet. Check [standby] source, and 'lattice status' on the primary.",
            (_, { } source) when source.ClusterName != node.ClusterName => $"{address} has the archive of the cluster "
                + $"'{source.ClusterName}'. Give the standby that [cluster] name, or correct [standby] source.",
            (_, { } source) when own is not null && IsOtherOrOlder(source, own) => $"{address} has another or an earlier cluster than the "
                + $"one that this node has followed. Correct [standby] source. To follow it anyway, move {directory.Data} aside.",
            _ => null,
        };

        static bool Continues(History? history, ulong earlier) => history is not null && (history.Id == earlier || history.Ends(earlier));

        static bool IsOtherOrOlder(TimelineHeader source, TimelineHeader own) =>
            source.ClusterId != own.ClusterId || (source.History is { } history && own.History?.Ends(history.Id) == true);
    }

    /// <summary>Returns the snapshots that lead on, the best first. A node without a state also takes one that is too young.</summary>
    private SnapshotName[] ChooseAmong(SnapshotName[] oldestFirst, Timeline current)
    {
        long after = directory.File.State?.Timeline.Id == current.Header.Id ? Follower!.NextSegment : -1;
        SnapshotName[] later = _isOutdated ? [] : Array.FindAll(oldestFirst, snapshot => snapshot.FirstSegment > after);
        SnapshotName[] due = [.. later.Where(snapshot => snapshot.TakenMs <= DelayedMs).Reverse()];
        return directory.File.State is null ? [.. due.Union(later)] : due;
    }

    private async Task ChangeToAsync(LoadedSnapshot loaded)
    {
        await CloseAsync();
        try
        {
            directory.Save(directory.File with { State = loaded.Description, Checkpoint = loaded.Start });
        }
        catch
        {
            loaded.State.Dispose();
            throw;
        }

        Follower = new Follower(directory, loaded.State, devices.Time);
        (IsCurrent, _break, _advancedAt) = (true, null, devices.Time.GetTimestamp());
        _scrub.NoteLoaded();
        log.HasLoaded(Moment.Text(loaded.Description.ReachedMs));
        devices.Disk.Directories.Delete(directory.Download);
        directory.DeleteLeftovers();
    }
}
