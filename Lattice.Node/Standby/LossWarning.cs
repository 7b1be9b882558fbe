using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Upgrade;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.Standby;

/// <summary>Tells the operator which writes and withdrawals of tokens a promotion may lose.</summary>
/// <param name="root">The source; null if it is lost.</param>
/// <param name="hasTokens">Whether the nodes of this site require tokens.</param>
internal sealed class LossWarning(ArchiveRoot? root, bool hasTokens)
{
    public async Task<string> DescribeAsync(PromotionStep.AskForLoss loss, PromotionView view)
    {
        string confirmation = view is { IsConfirmed: false, Source: not null }
            ? $"The primary has not confirmed.{DescribeSilence(view)}\n"
            : "";
        string cause = loss.Cause is null ? "" : $"The standby does not have all that the archive has. {loss.Cause}\n";
        string primary = view.IsConfirmed
            ? ""
            : $" If the primary still runs, it stops when it reaches {view.Options.Source}. Until then it cannot know, and acknowledges "
                + "writes that are lost too: stop it or its clients if you can.";
        string until = Moment.Text(loss.Furthest.ByBothClocks(TimeMargin.PromiseFor(loss.UntilMs)));
        return $"{confirmation}{cause}The standby has every write that the primary has acknowledged until {until}. "
            + $"Later writes may be lost.{primary}{(hasTokens ? await DescribeTokensAsync(loss, view) : "")}";
    }

    /// <summary>An idle primary writes too little to show that it does not read the source.</summary>
    private static string DescribeSilence(PromotionView view) =>
        Array.TrueForAll(view.Nodes, node => node.Describe(Concern.Primary) is not null)
            ? $" It has not answered the standby before either. If {view.Options.Source} is a copy of its archive, it will never stop."
            : "";

    /// <summary>Returns nothing if the archive has all withdrawals. The promoted nodes take them from there.</summary>
    private async Task<string> DescribeTokensAsync(PromotionStep.AskForLoss loss, PromotionView view)
    {
        StandbyStatus furthest = loss.Furthest;
        bool hasList =
            root is not null
            && furthest.Level >= FeatureLevels.Withdrawals
            && (await ArchivedWithdrawals.ReadAsync(root, view.Source!.Timeline.ClusterId)).List is not null;
        string tokens = furthest.ValidTokens is [_, ..] names
            ? $"{names}, and those of the tokens files"
            : "the tokens of the tokens files";
        if (furthest.UntilMs < loss.UntilMs)
        {
            tokens +=
                $". It may also be any token that was created after {Moment.Text(furthest.UntilMs)}, because the standby has not replayed "
                + "that time yet; 'lattice token list' names those after the promotion";
        }

        return hasList && view.IsConfirmed
            ? ""
            : $"\nA token that was revoked or rotated after {(hasList ? "the end of the archive" : "that time")} can be valid again. "
                + $"That may be: {tokens}. Repeat such a change after the promotion. {TokenNames.AlsoOfEtcd}";
    }
}
