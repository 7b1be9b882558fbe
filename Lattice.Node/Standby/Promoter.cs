using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Consensus;
using Lattice.Core.Upgrade;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.Standby;

/// <summary>Options of a promotion.</summary>
/// <param name="Source">Address of the primary's archive.</param>
/// <param name="Target">Address of the archive that the new cluster writes; empty if it has none.</param>
/// <param name="AtMs">The moment to promote; null: the latest one.</param>
/// <param name="Patience">Time that the primary has for its confirmation.</param>
public sealed record PromotionOptions(string Source, string Target, ulong? AtMs, TimeSpan Patience);

/// <summary>
/// The steps of <c>lattice admin promote</c> (<c>docs/internals/standby.md</c>). It keeps nothing that the source and the nodes do not
/// have, so a repetition continues after any of them.
/// </summary>
/// <param name="root">The source. Its requests do not end with the cancellation, so that a request can be withdrawn.</param>
public sealed class Promoter(ArchiveRoot root, IPromotionSite site, PromotionOptions options, TimeProvider time, Random random)
{
    private const string PrimaryWaits = "If the promotion is not completed, a running primary serves again after about ten minutes.";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    // Time after which the command goes on without nodes that make no progress. Longer than a restart of a node.
    private static readonly TimeSpan LongestStall = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan LongestStart = TimeSpan.FromMinutes(2);

    private SourceSurvey _survey = null!;
    private PromotionRequest _request = null!;
    private TimelineTail _tail = null!;

    // The operator has accepted that the writes after this time are lost; null: no loss is accepted.
    private ulong? _acceptedMs;

    private Timeline Current => _survey.Current!;

    /// <summary>The archive that this site writes as a primary; null if it has none.</summary>
    public OwnArchive? OwnArchive { get; init; }

    /// <summary>Whether the nodes of this site require tokens.</summary>
    public bool HasTokens { get; init; }

    /// <summary>Whether the site was promoted before this run.</summary>
    public bool WasPromoted { get; private set; }

    /// <summary>Returns the seal of the source, when a node of the site serves its history.</summary>
    /// <exception cref="PromotionException">The promotion was refused, or another standby was faster.</exception>
    public async Task<TimelineHeader> RunAsync(CancellationToken cancellation)
    {
        _survey = await SourceSurvey.TakeAsync(root);
        SiteAnswer[] answers = await site.AskNodesAsync(cancellation);
        TimelineHeader? seal = _survey.Seal ?? FindServedSeal(answers);
        WasPromoted = seal is not null && Array.Exists(answers, answer => answer.Histories.Contains(seal.History!.Id));
        if (WasPromoted && OwnArchive is { } own && await own.IsTakenOverAsync(seal!.History!))
        {
            throw PromotionChecks.Refused(
                "This site is no standby yet: the other one is just taking over from it. Repeat the command when 'lattice status' here "
                    + "says 'Standby Status: Healthy'."
            );
        }

        try
        {
            seal ??= await PromoteAsync(answers, cancellation);
        }
        catch (OvertakenException)
        {
            seal = (await SourceSurvey.TakeAsync(root)).Timelines.FirstOrDefault(timeline => timeline.Number == _survey.NextNumber)?.Header;
        }

        return seal is { Promotion: not null }
            ? await AwaitClusterAsync(seal, cancellation)
            : throw PromotionChecks.Refused(
                "The primary has just begun another timeline. Repeat the command when the standby has loaded it."
            );
    }

    private static bool IsPaused(Segment last) => last.Marks.HasFlag(SegmentMarks.Paused);

    /// <summary>The new cluster may write to the source, after the seal.</summary>
    private TimelineHeader? FindServedSeal(SiteAnswer[] answers) =>
        _survey.Timelines.Select(timeline => timeline.Header).LastOrDefault(header => header.Promotion is not null) is { } last
        && Array.Exists(answers, answer => answer.Histories.Contains(last.History!.Id))
            ? last
            : null;

    private async Task<TimelineHeader> PromoteAsync(SiteAnswer[] answers, CancellationToken cancellation)
    {
        StandbyStatus[] nodes = PromotionChecks.Require(answers, _survey, options.Source, options.AtMs);
        _request = new PromotionRequest(_survey.NextNumber, [.. nodes.Select(node => node.Self)], options.AtMs, random.NextInt64());
        _tail = new TimelineTail(Current, replayed: nodes.Max(node => node.NextSegment) - 1, mayLackKey: options.AtMs is not null);
        Segment last = await _tail.ReadAsync();
        if (options.AtMs > last.CompleteMs)
        {
            throw PromotionChecks.Refused(
                $"The archive ends at {Moment.Text(last.CompleteMs)}. Choose an earlier time, or leave --at out."
            );
        }

        if (OwnArchive is { } own && await own.IsOfOtherClusterAsync(Current.Header.ClusterId))
        {
            await site.ConfirmAsync(
                $"The [archive] target of this site, {options.Target}, has the archive of another cluster. The new cluster will have no "
                    + "archive and no standby until you empty that target, or choose another one.",
                cancellation
            );
        }

        if (nodes.Length < answers.Length)
        {
            string absent = string.Join(' ', answers.Select(PromotionChecks.DescribeUnusable).Where(text => text.Length > 0));
            await site.ConfirmAsync(
                $"{absent} The new cluster would begin with {nodes.Length} of {answers.Length} nodes. The others join it like new nodes.",
                cancellation
            );
        }

        if (last.Marks == (SegmentMarks.Paused | SegmentMarks.Closed))
        {
            await site.ConfirmAsync(
                $"The primary has stopped for an earlier promotion at {Moment.Text(last.CompleteMs)}, and cannot confirm that again. If "
                    + "you have changed its [archive] target since, it has gone on, and the standby lacks its later writes.",
                cancellation
            );
        }

        // The primary does not have to pause while the standby catches up.
        await AwaitReplayAsync(last, cancellation);
        await CloseAsync(cancellation);
        return await SealAsync([.. answers.Select(answer => answer.Node)], cancellation);
    }

    /// <summary>Until the timeline is closed, a failure leaves both sites as they were.</summary>
    private async Task CloseAsync(CancellationToken cancellation)
    {
        await AwaitOtherStandbyAsync(cancellation);
        try
        {
            await Current.Request.DeleteAsync();
            await _tail.ForgetPauseAsync();
            site.Tell("Asking the primary to stop.");
            Segment last = await AwaitConfirmationAsync(cancellation);
            for (; !await TryCloseAsync(last, cancellation); last = await _tail.ReadAsync())
            {
                await RequireSealFreeAsync();
            }
        }
        catch (Exception e) when (e is not OvertakenException)
        {
            await ((Task)Current.Request.DeleteAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private async Task AwaitOtherStandbyAsync(CancellationToken cancellation)
    {
        for (
            long began = time.GetTimestamp();
            time.GetElapsedTime(began) < 2 * options.Patience;
            await Task.Delay(PollInterval, time, cancellation)
        )
        {
            await RequireSealFreeAsync();
            if (await Current.Request.FindAsync() is not { } other || other.Participants.Intersect(_request.Participants).Any())
            {
                return;
            }
        }
    }

    private async Task<Segment> AwaitConfirmationAsync(CancellationToken cancellation)
    {
        for (long began = time.GetTimestamp(); ; await Task.Delay(PollInterval, time, cancellation))
        {
            await KeepRequestAsync();
            Segment last = await _tail.ReadAsync();
            if (last.Marks != SegmentMarks.None || time.GetElapsedTime(began) >= options.Patience)
            {
                site.Tell(IsPaused(last) ? "The primary has stopped, and has archived its last writes." : "The primary has not confirmed.");
                return last;
            }
        }
    }

    private async Task<bool> TryCloseAsync(Segment last, CancellationToken cancellation)
    {
        bool isAccepted = _acceptedMs is not null && !IsPaused(last);
        if (!isAccepted)
        {
            StandbyStatus[] nodes = await AwaitReplayAsync(last, cancellation, needsRequest: true);
            PromotionChecks.RequireNotPassed(nodes, options.AtMs);
            await RequireLossAcceptedAsync(nodes, last, cancellation);
        }

        return await _tail.TryCloseAfterAsync(last);
    }

    private async Task RequireLossAcceptedAsync(StandbyStatus[] nodes, Segment last, CancellationToken cancellation)
    {
        if (nodes.Length == 0)
        {
            throw PromotionChecks.Refused("The nodes of the standby no longer answer.");
        }

        // The last writes of the primary may have brought an obstacle.
        if (Array.TrueForAll(nodes, node => node.Obstacle is not null))
        {
            throw PromotionChecks.Refused(nodes[0].Obstacle!);
        }

        StandbyStatus[] current = Array.FindAll(nodes, node =>
            node.Cut is not null || (node.Timeline == Current.Header.Id && !MustReplay(node, last))
        );
        if (current.Length == 0 && last.Marks == SegmentMarks.Paused && NeedsCurrentTimeline(nodes))
        {
            string cause = nodes.Select(node => node.Problem).FirstOrDefault(problem => problem is not null) ?? "It loads a snapshot.";
            string wanted = options.AtMs is null ? "its last writes" : "that moment";
            throw PromotionChecks.Refused(
                $"The primary runs, and the standby cannot reach {wanted} yet. {cause} Repeat the command when it has caught up."
            );
        }

        if (options.AtMs is not null || current.Length == 0 || !IsPaused(last) || _survey.IsCurrentReplaced)
        {
            if (current.Length == 0 && nodes.Select(node => node.Problem).FirstOrDefault(problem => problem is not null) is { } problem)
            {
                site.Tell($"The standby has not reached the end of the archive. {problem}");
            }

            // A node with a delay replays the rest only when the timeline is closed.
            ulong untilMs = nodes.Max(node => current.Contains(node) && node.Delay > TimeSpan.Zero ? last.CompleteMs : node.UntilMs);
            StandbyStatus furthest = nodes.MaxBy(node => node.UntilMs)!;
            await AcceptLossAsync(Math.Min(untilMs, options.AtMs ?? ulong.MaxValue), IsPaused(last), furthest, cancellation);
        }
    }

    /// <summary>An earlier moment may be in the state that the nodes have, or in the timeline that they still follow.</summary>
    private bool NeedsCurrentTimeline(StandbyStatus[] nodes) =>
        options.AtMs is not { } atMs || (atMs >= Current.Header.BeganMs && atMs > nodes.Max(node => node.UntilMs));

    private async Task AcceptLossAsync(ulong untilMs, bool hasPrimaryStopped, StandbyStatus furthest, CancellationToken cancellation)
    {
        if (_acceptedMs <= untilMs)
        {
            return;
        }

        string primary = hasPrimaryStopped
            ? ""
            : $" If the primary still runs, it stops when it reaches {options.Source}. Until then it cannot know, and acknowledges writes "
                + "that are lost too: stop it or its clients if you can.";
        await site.ConfirmAsync(
            $"The standby has every write that the primary has acknowledged until {Moment.Text(TimeMargin.PromiseFor(untilMs))}. "
                + $"Later writes may be lost.{primary}{await DescribeTokensAsync(untilMs, hasPrimaryStopped, furthest)}",
            cancellation
        );
        _acceptedMs = untilMs;
    }

    /// <summary>Returns nothing if the archive has all withdrawals. The promoted nodes take them from there.</summary>
    private async Task<string> DescribeTokensAsync(ulong untilMs, bool hasPrimaryStopped, StandbyStatus furthest)
    {
        if (!HasTokens)
        {
            return "";
        }

        bool hasList =
            furthest.Level >= FeatureLevels.Withdrawals
            && (await ArchivedWithdrawals.ReadAsync(root, Current.Header.ClusterId)).List is not null;
        string tokens = furthest.ValidTokens is [_, ..] names
            ? $"{names}, and those of the tokens files"
            : "the tokens of the tokens files";
        if (furthest.UntilMs < untilMs)
        {
            tokens +=
                $". It may also be any token that was created after {Moment.Text(furthest.UntilMs)}, because the standby has not replayed "
                + "that time yet; 'lattice token list' names those after the promotion";
        }

        return hasList && hasPrimaryStopped
            ? ""
            : $"\nA token that was revoked or rotated after {(hasList ? "the end of the archive" : "that time")} can be valid again. "
                + $"That may be: {tokens}. Repeat such a change after the promotion. {TokenNames.AlsoOfEtcd}";
    }

    private async Task<TimelineHeader> SealAsync(int[] allNodes, CancellationToken cancellation)
    {
        site.Tell($"The archive is closed. The nodes replay it to its end, and compare their digests. {PrimaryWaits}");
        StandbyStatus[] answers = await AwaitNodesAsync(node => node.Cut?.Seal == _request.Seal, keepsRequest: true, cancellation);
        StandbyStatus[] ready = Array.FindAll(answers, node => node.Cut?.Seal == _request.Seal && node.Cut.AtMs == options.AtMs);
        if (ready.Length == 0)
        {
            string causes = string.Join(' ', answers.Select(node => node.Obstacle ?? node.Problem).OfType<string>().Distinct());
            throw PromotionChecks.Refused(
                $"No node has got ready. {causes} Check 'lattice status', and repeat the command. {PrimaryWaits}"
            );
        }

        // Nodes differ only if some have loaded a later snapshot, or have stopped at a damaged object.
        StandbyStatus[] chosen = ready
            .Select(node => Array.FindAll(ready, other => other.Cut!.Groups.SequenceEqual(node.Cut!.Groups)))
            .MaxBy(same => (same[0].Cut!.IsComplete, same[0].Cut!.UntilMs, same.Length))!;
        StandbyCut cut = chosen[0].Cut!;
        bool isComplete = cut.IsComplete && !_survey.IsCurrentReplaced;
        if (!isComplete)
        {
            await AcceptLossAsync(cut.UntilMs, IsPaused(await _tail.ReadAsync()), chosen[0], cancellation);
        }

        TimelineHeader seal = DescribeSeal(
            cut,
            [.. chosen.Select(node => node.Self)],
            new Promotion(isComplete ? cut.UntilMs : TimeMargin.PromiseFor(cut.UntilMs), isComplete, allNodes, options.Target)
        );
        return await root.BeginAsync(_request.Seal, seal) is null ? throw new OvertakenException() : seal;
    }

    private TimelineHeader DescribeSeal(StandbyCut cut, Member[] participants, Promotion promotion)
    {
        ulong nowMs = Math.Max(Moment.Of(time.GetUtcNow()), cut.UntilMs);
        IEnumerable<ulong> ofPrimary = Current.Header.History is { } latest ? latest.Ended.Append(latest.Id) : [];
        return Current.Header with
        {
            Id = (ulong)random.NextInt64(1, long.MaxValue),
            BeganMs = nowMs,
            Cause = TimelineCause.Promotion,
            Replaces = Current.Number,
            History = cut.History.Promote(participants, cut.Groups, ofPrimary, promotion.IsComplete, nowMs, random),
            Promotion = promotion,
        };
    }

    private async Task<TimelineHeader> AwaitClusterAsync(TimelineHeader seal, CancellationToken cancellation)
    {
        Member[] participants = seal.History!.Branches[^1].Participants;
        site.Tell($"Waiting for the start of the promoted nodes: {string.Join(", ", participants.Select(member => member.Node))}.");
        for (
            long began = time.GetTimestamp();
            time.GetElapsedTime(began) < LongestStart;
            await Task.Delay(PollInterval, time, cancellation)
        )
        {
            SiteAnswer[] answers = await site.AskNodesAsync(cancellation);
            if (Array.Exists(answers, answer => answer.Histories.Contains(seal.History.Id)))
            {
                return seal;
            }

            if (Array.TrueForAll(participants, member => IsOtherNode(member, answers)))
            {
                throw PromotionChecks.Refused(
                    $"Another standby was promoted at {Moment.Text(seal.BeganMs)}. {seal.Promotion!.DescribeTarget()}"
                );
            }
        }

        throw new PromotionException(
            $"The archive was sealed at {Moment.Text(seal.BeganMs)}, but no node of this site serves the new cluster. Start the nodes, "
                + "check their logs, and repeat the command."
        );

        static bool IsOtherNode(Member member, SiteAnswer[] answers) =>
            Array.Find(answers, answer => answer.Node == member.Node) is not { } answer
            || answer.Histories.Length > 0
            || (answer.Standby is { } status && status.Self != member);
    }

    private bool MustReplay(StandbyStatus node, Segment last) =>
        node is { Cut: null, Delay.Ticks: 0 }
        && node.Timeline == Current.Header.Id
        && node.NextSegment < last.Number + (last.Marks.HasFlag(SegmentMarks.Closed) ? 0 : 1)
        && options.AtMs is null;

    private Task<StandbyStatus[]> AwaitReplayAsync(Segment last, CancellationToken cancellation, bool needsRequest = false) =>
        AwaitNodesAsync(
            node =>
                !MustReplay(node, last)
                && (!needsRequest || node.Cut is not null || node.Request?.AtMs == options.AtMs && node.Request is not null),
            keepsRequest: needsRequest,
            cancellation
        );

    /// <summary>Waits while a participant is not done, and any of those makes progress. Returns the participants that answer.</summary>
    private async Task<StandbyStatus[]> AwaitNodesAsync(Func<StandbyStatus, bool> isDone, bool keepsRequest, CancellationToken cancellation)
    {
        var reached = new HashSet<(Member, long)>();
        for (long progressAt = time.GetTimestamp(); ; await Task.Delay(PollInterval, time, cancellation))
        {
            await (keepsRequest ? KeepRequestAsync() : RequireSealFreeAsync());
            IEnumerable<StandbyStatus> answers = (await site.AskNodesAsync(cancellation))
                .Select(answer => answer.Standby)
                .OfType<StandbyStatus>();
            StandbyStatus[] nodes = [.. answers.Where(node => _request.Participants.Contains(node.Self))];
            StandbyStatus[] busy = Array.FindAll(nodes, node => node.IsPromotable && !isDone(node));
            (Member, long)[] positions = Array.ConvertAll(busy, node => (node.Self, node.NextSegment));
            progressAt = reached.IsSupersetOf(positions) ? progressAt : time.GetTimestamp();
            reached.UnionWith(positions);
            if ((busy.Length == 0 && nodes.Length == _request.Participants.Length) || time.GetElapsedTime(progressAt) >= LongestStall)
            {
                return Array.FindAll(nodes, node => node.Phase != StandbyPhase.Halted);
            }
        }
    }

    /// <summary>The primary deletes a request that it has obeyed for too long, and so does a command that gives up.</summary>
    private async Task KeepRequestAsync()
    {
        await RequireSealFreeAsync();
        if (await Current.Request.FindAsync() is null)
        {
            await Current.Request.CreateAsync(_request);
        }
    }

    private async Task RequireSealFreeAsync()
    {
        if (await root.HasAsync(_survey.NextNumber))
        {
            throw new OvertakenException();
        }
    }

    /// <summary>Another standby or the primary has taken the number of the seal.</summary>
    private sealed class OvertakenException : Exception;
}
