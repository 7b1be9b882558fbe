using Lattice.Archive.Format;

namespace Lattice.Node.Standby;

/// <summary>Refuses a promotion by the first answers of the nodes, before it gives them an order.</summary>
internal static class PromotionStart
{
    /// <summary>Returns the nodes that take part.</summary>
    /// <param name="seal">The number of the header that is to seal the source.</param>
    /// <exception cref="PromotionException">None can, or the moment cannot be promoted.</exception>
    public static StandbyStatus[] Require(SiteAnswer[] answers, int seal, PromotionOptions options)
    {
        if (Array.Find(answers, answer => answer.Histories.Length > 0) is { } serving)
        {
            throw new PromotionException(
                $"Node {serving.Node} is no standby: it belongs to a running cluster. If a promotion was interrupted here, it has "
                    + "succeeded, and 'lattice admin audit' shows it. Otherwise run the command on the standby's site. Nothing was done."
            );
        }

        StandbyStatus[] usable = [.. answers.Select(answer => answer.Standby).OfType<StandbyStatus>().Where(node => node.IsPromotable)];
        if (usable is [])
        {
            throw Refused($"No node of the standby can be promoted. {DescribeUnusable(answers)}");
        }

        if (Array.Find(usable, node => !node.TakesOrders) is { } outdated)
        {
            throw Refused($"Node {outdated.Self.Node} runs an earlier version than this command. Update it, or use its own 'lattice'.");
        }

        if (Array.Find(usable, node => node.Source.TrimEnd('/') != options.Source.TrimEnd('/')) is { } other)
        {
            throw Refused(
                $"Node {other.Self.Node} follows {other.Source}, and not {options.Source}. Give all nodes the same [standby] source."
            );
        }

        if (usable.Select(node => node.Cut).FirstOrDefault(cut => cut is not null && Counts(cut) && cut.AtMs != options.AtMs) is { } begun)
        {
            string repetition = begun.AtMs is { } time ? $"with --at {Moment.Text(time)}" : "without --at";
            throw Refused($"An interrupted promotion has fixed the state of the standby already. Repeat the command {repetition}.");
        }

        bool needsSnapshot = Array.TrueForAll(usable, node => node is { Delay.Ticks: > 0, Timeline: 0, Cut: null });
        if (options.AtMs is null && seal != PromotionOrder.NoSource && needsSnapshot)
        {
            throw Refused(
                "The latest writes need a snapshot that the standby does not load yet, because of its delay. Set [standby] delay_minutes "
                    + "to 0, restart the nodes, and repeat the command. Or give --at with an earlier time."
            );
        }

        return FindPassed(usable, options.AtMs) is { } passed ? throw Refused(passed) : usable;

        bool Counts(StandbyCut cut) => cut.Seal == seal || seal == PromotionOrder.NoSource;
    }

    /// <summary>Returns the refusal if a node has a write after the moment.</summary>
    public static string? FindPassed(StandbyStatus[] nodes, ulong? atMs) =>
        Array.Find(nodes, node => node.ReachedMs > atMs) is { } ahead
            ? $"Node {ahead.Self.Node} has replayed the writes until {Moment.Text(ahead.ReachedMs)} already, and cannot go back. "
                + "Choose a later time, or use 'lattice restore --at' on the primary."
            : null;

    /// <summary>Says why nodes take no part.</summary>
    public static string DescribeUnusable(SiteAnswer[] answers) =>
        string.Join(' ', answers.Select(DescribeUnusable).OfType<string>().Distinct());

    public static PromotionException Refused(string why) => new($"{why} Nothing was promoted.");

    private static string? DescribeUnusable(SiteAnswer answer) =>
        answer.Standby switch
        {
            null => $"Node {answer.Node} does not answer.",
            { IsPromotable: true } => null,
            { Phase: StandbyPhase.Loading } loading =>
                $"Node {answer.Node} has not loaded its first snapshot yet. {loading.Problem}".TrimEnd(),
            { } other => other.Obstacle ?? other.Problem,
        };
}
