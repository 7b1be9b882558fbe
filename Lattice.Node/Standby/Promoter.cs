using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Consensus;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Standby;

/// <summary>Options of a promotion.</summary>
/// <param name="Source">Address of the primary's archive.</param>
/// <param name="Target">Address of the archive that the new cluster writes; empty if it has none.</param>
/// <param name="AtMs">The moment to promote; null: the latest one.</param>
/// <param name="Patience">Time that the primary has for its confirmation, and a lost source for its return.</param>
/// <param name="Who">The operator, for the audit trail.</param>
public sealed record PromotionOptions(string Source, string Target, ulong? AtMs, TimeSpan Patience, string Who);

/// <summary>
/// <c>lattice admin promote</c> (<c>docs/internals/standby.md</c>). It keeps nothing that the source and the nodes do not have, so a
/// repetition continues after any step.
/// </summary>
/// <param name="openSource">Its requests do not end with the cancellation, so that the primary can still be released.</param>
public sealed class Promoter(Func<ArchiveRoot> openSource, IPromotionSite site, PromotionOptions options, TimeProvider time, Random random)
{
    private static readonly TimeSpan UsualStart = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan LongestStart = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan LongestSilence = TimeSpan.FromSeconds(1);

    // The nodes may take this long to notice the loss of their source.
    private static readonly TimeSpan LongestNotice = TimeSpan.FromSeconds(10);

    /// <summary>The archive that this site writes as a primary; null if it has none.</summary>
    public OwnArchive? OwnArchive { get; init; }

    /// <summary>Whether the nodes of this site require tokens.</summary>
    public bool HasTokens { get; init; }

    /// <summary>Whether the site was promoted before this run.</summary>
    public bool WasPromoted { get; private set; }

    /// <summary>Returns the seal, when a node of the site serves its history.</summary>
    /// <exception cref="PromotionException">The promotion was refused, or another standby was faster.</exception>
    public async Task<TimelineHeader> RunAsync(CancellationToken cancellation)
    {
        (SourceSurvey? survey, SiteAnswer[] answers) = await FindSourceAsync(cancellation);
        TimelineHeader seal = survey is null
            ? await PromoteWithoutSourceAsync(answers, cancellation)
            : await FindEarlierSealAsync(survey, answers) ?? await PromoteAsync(survey, answers, cancellation);
        return await AwaitClusterAsync(seal, cancellation);
    }

    private static IEnumerable<StandbyStatus> StandbysAmong(SiteAnswer[] answers) =>
        answers.Select(answer => answer.Standby).OfType<StandbyStatus>();

    /// <summary>The survey is null if the source is lost, or no longer matters because the site serves.</summary>
    private async Task<(SourceSurvey?, SiteAnswer[])> FindSourceAsync(CancellationToken cancellation)
    {
        Task<SourceSurvey>? looking = null;
        long? missedAt = null;
        for (long began = time.GetTimestamp(); ; await Task.Delay(PromotionRun.PollInterval, time, cancellation))
        {
            // A lost source may leave each request without an answer for long.
            looking ??= SurveyAsync();
            await looking.WaitAtMostAsync(LongestSilence, time, cancellation);
            SiteAnswer[] answers = await site.AskNodesAsync(order: null, cancellation);
            StandbyStatus[] nodes = [.. StandbysAmong(answers)];
            if (Array.Exists(nodes, node => node.Cut?.Seal == PromotionOrder.NoSource || node.Accepted is not null))
            {
                return (null, answers);
            }

            if (looking is { IsCompletedSuccessfully: true, Result: not { Current: null, Seal: null } })
            {
                return (await looking, answers);
            }

            bool hasWaited = time.GetElapsedTime(began) >= options.Patience;
            bool hasState = Array.Exists(nodes, node => node.IsPromotable);
            bool isLostForNodes = hasState && Array.TrueForAll(nodes, node => node.LacksSource);
            bool serves = Array.Exists(answers, answer => answer.Histories is not []);
            if ((hasWaited && isLostForNodes) || (serves && (hasWaited || looking.IsCompleted)))
            {
                return (null, answers);
            }

            if (!looking.IsCompleted)
            {
                continue;
            }

            // Only this command lacks the source, or nothing could be promoted without it.
            missedAt ??= time.GetTimestamp();
            if (!hasState || (hasWaited && time.GetElapsedTime(missedAt.Value) >= LongestNotice))
            {
                return (await looking, answers);
            }

            looking = null;
        }
    }

    private Task<SourceSurvey> SurveyAsync()
    {
        Task<SourceSurvey> survey = TakeAsync();
        TaskWaits.Observe(survey);
        return survey;

        async Task<SourceSurvey> TakeAsync() => await SourceSurvey.TakeAsync(openSource());
    }

    /// <summary>The new cluster may write to the source, after the seal.</summary>
    private async Task<TimelineHeader?> FindEarlierSealAsync(SourceSurvey survey, SiteAnswer[] answers)
    {
        TimelineHeader? last = survey.Timelines.Select(timeline => timeline.Header).LastOrDefault(header => header.Promotion is not null);
        WasPromoted = last is not null && Array.Exists(answers, answer => answer.Histories.Contains(last.History!.Id));
        if (WasPromoted && OwnArchive is { } own && await own.IsTakenOverAsync(last!.History!))
        {
            throw PromotionStart.Refused(
                "This site is no standby yet: the other one is just taking over from it. Repeat the command when 'lattice status' here "
                    + "says 'Standby Status: Healthy'."
            );
        }

        return WasPromoted ? last : survey.Seal;
    }

    private async Task<TimelineHeader> PromoteAsync(SourceSurvey survey, SiteAnswer[] answers, CancellationToken cancellation)
    {
        StandbyStatus[] nodes = PromotionStart.Require(answers, survey.NextNumber, options);
        if (survey.Current is null)
        {
            throw PromotionStart.Refused($"{options.Source} has no archive for this command, although the nodes follow one there.");
        }

        ArchiveRoot root = openSource();
        PromotedSource source = await PromotedSource.OpenAsync(root, survey, nodes, options.AtMs, time);
        var run = new PromotionRun(
            source,
            OrderFor(nodes, survey.NextNumber),
            site,
            options,
            new LossWarning(root, HasTokens),
            time,
            random
        );
        TimelineHeader? seal = await run.RunAsync(cancellation)
            ?? (await root.ListAsync(damaged: static _ => { })).Find(timeline => timeline.Number == survey.NextNumber)?.Header;
        return seal is { Promotion: not null }
            ? seal
            : throw PromotionStart.Refused(
                "The primary has just begun another timeline. Repeat the command when the standby has loaded it."
            );
    }

    private async Task<TimelineHeader> PromoteWithoutSourceAsync(SiteAnswer[] answers, CancellationToken cancellation)
    {
        if (SealWithoutSource.FindAccepted(answers) is { } begun)
        {
            PromotionOrder repeated = OrderFor([.. StandbysAmong(answers)], PromotionOrder.NoSource);
            return await new SealWithoutSource(site, repeated, time).AgreeAsync(begun, cancellation);
        }

        PromotionOrder order = OrderFor(PromotionStart.Require(answers, PromotionOrder.NoSource, options), PromotionOrder.NoSource);
        return (
            await new PromotionRun(source: null, order, site, options, new LossWarning(root: null, HasTokens), time, random).RunAsync(
                cancellation
            )
        )!;
    }

    private PromotionOrder OrderFor(StandbyStatus[] nodes, int seal) =>
        new(seal, [.. nodes.Select(node => node.Self)], options.AtMs, options.Who);

    private async Task<TimelineHeader> AwaitClusterAsync(TimelineHeader seal, CancellationToken cancellation)
    {
        Member[] participants = seal.History!.Branches[^1].Participants;
        site.Tell($"Waiting for the start of the promoted nodes: {string.Join(", ", participants.Select(member => member.Node))}.");
        bool hasWarned = false;
        for (
            long began = time.GetTimestamp();
            time.GetElapsedTime(began) < LongestStart;
            await Task.Delay(PromotionRun.PollInterval, time, cancellation)
        )
        {
            SiteAnswer[] answers = await site.AskNodesAsync(order: null, cancellation);
            if (Array.Exists(answers, answer => answer.Histories.Contains(seal.History.Id)))
            {
                return seal;
            }

            if (!hasWarned && time.GetElapsedTime(began) >= UsualStart)
            {
                site.Tell("They do not serve yet. The promotion stands, also if you end this command. Their logs say what they lack.");
                hasWarned = true;
            }

            if (Array.TrueForAll(participants, member => IsOtherNode(member, answers)))
            {
                string moment = Moment.Text(seal.BeganMs);
                throw PromotionStart.Refused(
                    options.Target is not "" && seal.Promotion!.Target == options.Target
                        ? $"This site was promoted at {moment}, and its nodes no longer have that data. 'lattice status' names the way out."
                        : $"Another standby was promoted at {moment}. {seal.Promotion!.DescribeTarget()}"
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
}
