using Lattice.Archive.Format;

namespace Lattice.Node.Standby;

/// <summary>
/// Lets the nodes of a standby agree on one seal, where no source can decide between two commands. Each node saves only the first one that
/// it is offered. They get it in the order of their ids, so the command that loses at one node has no later node.
/// </summary>
internal sealed class SealWithoutSource(IPromotionSite site, PromotionOrder order, TimeProvider time)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(30);

    /// <summary>Returns the seal that has come furthest; null if no node has accepted one.</summary>
    public static TimelineHeader? FindAccepted(SiteAnswer[] answers) =>
        answers.OrderBy(answer => answer.Node).Select(answer => answer.Standby?.Accepted).LastOrDefault(seal => seal is not null);

    /// <summary>Returns the seal with which the nodes take over. It may be that of another command.</summary>
    /// <exception cref="PromotionException">Too few nodes have accepted it.</exception>
    public async Task<TimelineHeader> AgreeAsync(TimelineHeader proposal, CancellationToken cancellation)
    {
        SiteAnswer[] answers = await site.AskNodesAsync(order, cancellation);
        for (long began = time.GetTimestamp(); time.GetElapsedTime(began) < LongestWait; )
        {
            TimelineHeader seal = FindAccepted(answers) ?? proposal;
            PromotionOrder next = order with { Kind = OrderKind.Accept, Header = seal, Acceptor = FindNextAcceptor(seal, answers) };
            if (IsAgreed(seal, answers))
            {
                await site.AskNodesAsync(next with { Kind = OrderKind.TakeOver }, cancellation);
                return seal;
            }

            answers = await site.AskNodesAsync(next, cancellation);
            await Task.Delay(PromotionRun.PollInterval, time, cancellation);
        }

        throw PromotionStart.Refused("Too few nodes have accepted the promotion. Start all nodes of the standby, and repeat the command.");
    }

    private static bool IsParticipant(TimelineHeader seal, SiteAnswer answer) =>
        Array.Exists(seal.History!.Branches[^1].Participants, member => member.Node == answer.Node);

    private static bool HasAccepted(TimelineHeader seal, SiteAnswer answer) => answer.Standby?.Accepted?.Id == seal.Id;

    /// <summary>A node that serves the new history has seen the agreement.</summary>
    private static bool IsAgreed(TimelineHeader seal, SiteAnswer[] answers) =>
        Array.Exists(answers, answer => answer.Histories.Contains(seal.History!.Id))
        || (
            Array.TrueForAll(answers, answer => HasAccepted(seal, answer) || !IsParticipant(seal, answer))
            && 2 * answers.Count(answer => HasAccepted(seal, answer)) > answers.Length
        );

    /// <summary>A silent participant is not skipped: it may have accepted another seal.</summary>
    private int FindNextAcceptor(TimelineHeader seal, SiteAnswer[] answers) =>
        answers
            .OrderBy(answer => answer.Node)
            .FirstOrDefault(answer => IsParticipant(seal, answer) ? !HasAccepted(seal, answer) : MayAccept(answer))
            ?.Node
        ?? 0;

    private bool MayAccept(SiteAnswer answer) =>
        answer.Standby is { Accepted: null, IsPromotable: true } node && order.Participants.Contains(node.Self);
}
