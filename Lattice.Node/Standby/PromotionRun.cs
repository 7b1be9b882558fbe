using Lattice.Archive.Format;
using Lattice.Core.Consensus;
using Lattice.Core.Histories;
using static Lattice.Node.Standby.PromotionStep;

namespace Lattice.Node.Standby;

/// <summary>Observes both sites, and carries out the steps of the <see cref="PromotionRules"/>, up to the seal.</summary>
/// <param name="source">Null if it is lost.</param>
/// <param name="first">The order that the nodes get first.</param>
internal sealed class PromotionRun(
    PromotedSource? source,
    PromotionOrder first,
    IPromotionSite site,
    PromotionOptions options,
    LossWarning losses,
    TimeProvider time,
    Random random
)
{
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    // Time after which the command goes on without nodes that make no progress. Longer than a restart of a node.
    private static readonly TimeSpan LongestStall = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan Renewal = TimeSpan.FromSeconds(5);

    private readonly HashSet<(Member, long)> _reached = [];
    private PromotionOrder _order = first;
    private PromotionView _view = new(options, first.Participants, Answers: [], source?.View);
    private long _progressAt = time.GetTimestamp();
    private long _waitingSince = time.GetTimestamp();
    private string? _told;

    /// <summary>Returns the seal; null if another standby or the primary has taken its number.</summary>
    /// <exception cref="PromotionException">The promotion was refused. Both sites go on as before.</exception>
    public async Task<TimelineHeader?> RunAsync(CancellationToken cancellation)
    {
        try
        {
            while (await TryObserveAsync(cancellation))
            {
                PromotionStep next = PromotionRules.Next(_view);
                if (next is Seal decision)
                {
                    cancellation.ThrowIfCancellationRequested();
                    return await SealAsync(decision, cancellation);
                }

                await TakeAsync(next, cancellation);
            }

            return null;
        }
        catch
        {
            // The primary and the nodes also give up by themselves, half a minute later.
            Task told = site.AskNodesAsync(_order with { Participants = [] }, CancellationToken.None);
            await Task.WhenAll(told, source?.WithdrawAsync() ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private async Task<bool> TryObserveAsync(CancellationToken cancellation)
    {
        if (source is not null && !await source.TryReadAsync())
        {
            return false;
        }

        RequestState request = source?.Request ?? RequestState.None;
        NoteChange(_view.Request, request);
        TimeSpan patience = request == RequestState.OfOtherSite ? 2 * options.Patience : options.Patience;
        _view = _view with
        {
            Source = source?.View,
            Request = request,
            SegmentsSinceRequest = source?.SegmentsSinceRequest ?? 0,
            HasWaited = (_view.HasRequested || request == RequestState.OfOtherSite) && time.GetElapsedTime(_waitingSince) >= patience,
            Answers = await site.AskNodesAsync(_order, cancellation),
        };
        await (source?.RenewIfDueAsync(Renewal) ?? Task.CompletedTask);
        return true;
    }

    private void NoteChange(RequestState before, RequestState now)
    {
        if (before != now && now == RequestState.Confirmed)
        {
            site.Tell("The primary has stopped, and has archived its last writes.");
        }

        // A primary that has confirmed needs a moment to do so again after a failover.
        if (now == RequestState.Confirmed || (before != now && now == RequestState.OfOtherSite))
        {
            _waitingSince = time.GetTimestamp();
        }
    }

    private async Task TakeAsync(PromotionStep step, CancellationToken cancellation)
    {
        switch (step)
        {
            case Wait wait:
                TellOnce(wait.Reason);
                NoteProgressOf(wait.Awaited);
                await Task.Delay(PollInterval, time, cancellation);
                return;
            case Refuse refusal:
                throw PromotionStart.Refused(refusal.Reason);
            case Ask question:
                await ConfirmAsync(question.Warning, cancellation);
                _view = _view with { Agreed = _view.Agreed.Add(question.Subject) };
                break;
            case AskForLoss loss:
                await ConfirmAsync(await losses.DescribeAsync(loss, _view), cancellation);
                _view = _view with { AcceptedMs = loss.UntilMs };
                break;
            case Request when await source!.TryRequestAsync():
                site.Tell("Asking the primary to stop.");
                _waitingSince = time.GetTimestamp();
                _view = _view with { HasRequested = true, IsStalled = false };
                break;
            case Close when source is null || await source.TryCloseAsync():
                site.Tell(
                    source is null
                        ? "The nodes fix their state."
                        : "The archive is closed. The nodes replay it to its end, and compare their digests."
                );
                _order = _order with { Kind = OrderKind.Cut };
                _view = _view with { HasClosed = true, IsStalled = false };
                break;
        }

        _progressAt = time.GetTimestamp();
    }

    private void TellOnce(string? reason)
    {
        if (reason is not null && reason != _told)
        {
            site.Tell(reason);
            _told = reason;
        }
    }

    private void NoteProgressOf(Member[] awaited)
    {
        // A node that only keeps up with the primary gets no closer to what it is awaited for.
        long goal = ((_view.HasRequested ? _view.Source?.End : _view.Source?.FirstEnd)?.Number ?? 0) + 1;
        (Member, long)[] positions =
        [
            .. _view.Nodes.Where(node => awaited.Contains(node.Self)).Select(node => (node.Self, Math.Min(node.NextSegment, goal))),
        ];
        if (awaited is [] || !_reached.IsSupersetOf(positions))
        {
            _progressAt = time.GetTimestamp();
        }

        _reached.UnionWith(positions);
        _view = _view with { IsStalled = _view.IsStalled || time.GetElapsedTime(_progressAt) >= LongestStall };
    }

    /// <summary>The nodes keep their order meanwhile. The request is not renewed, so the primary does not wait long.</summary>
    private async Task ConfirmAsync(string warning, CancellationToken cancellation)
    {
        Task answer = site.ConfirmAsync(warning, cancellation);
        while (await Task.WhenAny(answer, Task.Delay(Renewal, time, cancellation)) != answer)
        {
            await site.AskNodesAsync(_order, cancellation);
        }

        await answer;
    }

    private async Task<TimelineHeader?> SealAsync(Seal decision, CancellationToken cancellation)
    {
        TimelineHeader seal = Describe(decision);
        if (source is null)
        {
            return await new SealWithoutSource(site, _order, time).AgreeAsync(seal, cancellation);
        }

        return await source.TrySealAsync(seal) ? seal : null;
    }

    private TimelineHeader Describe(Seal decision)
    {
        StandbyStatus node = decision.Nodes[0];
        StandbyCut cut = node.Cut!;
        TimelineHeader followed = source?.View.Timeline ?? node.Followed!;
        ulong nowMs = Math.Max(Moment.Of(time.GetUtcNow()), cut.UntilMs);
        IEnumerable<ulong> ofPrimary = followed.History is { } latest ? latest.Ended.Append(latest.Id) : [];
        Member[] participants = [.. decision.Nodes.Select(next => next.Self)];
        string? who = node.Request?.Who ?? _order.Who;
        History history = cut.History.Promote(participants, cut.Groups, ofPrimary, decision.IsComplete, nowMs, who, random);
        ulong untilMs = decision.IsComplete ? cut.UntilMs : node.ByBothClocks(TimeMargin.PromiseFor(_view.WithAllHistories(cut.UntilMs)));
        return followed with
        {
            Id = (ulong)random.NextInt64(1, long.MaxValue),
            BeganMs = nowMs,
            Cause = TimelineCause.Promotion,
            Replaces = source?.Survey.Current!.Number ?? 0,
            History = history,
            Promotion = new Promotion(untilMs, decision.IsComplete, [.. _view.Answers.Select(answer => answer.Node)], options.Target),
        };
    }
}
