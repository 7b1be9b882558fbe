using Lattice.Archive.Format;
using Lattice.Archive.Timelines;

namespace Lattice.Node.Standby;

/// <summary>Refuses a promotion before it changes anything.</summary>
internal static class PromotionChecks
{
    /// <summary>Returns the nodes that take part.</summary>
    /// <exception cref="PromotionException">None can, or the moment cannot be promoted.</exception>
    public static StandbyStatus[] Require(SiteAnswer[] answers, SourceSurvey survey, string source, ulong? atMs)
    {
        if (Array.Find(answers, answer => answer.Histories.Length > 0) is { } serving)
        {
            throw Refused($"Node {serving.Node} is no standby: it belongs to a running cluster. Run the command on the standby's site.");
        }

        StandbyStatus[] usable = [.. answers.Select(answer => answer.Standby).OfType<StandbyStatus>().Where(node => node.IsPromotable)];
        if (usable.Length == 0 || survey.Current is null)
        {
            string cause = usable.Length == 0 ? "No node of the standby can be promoted." : $"{source} has no archive.";
            throw Refused(string.Join(' ', answers.Select(DescribeUnusable).Where(text => text.Length > 0).Prepend(cause)));
        }

        if (Array.Find(usable, node => node.Source.TrimEnd('/') != source.TrimEnd('/')) is { } other)
        {
            throw Refused($"Node {other.Self.Node} follows {other.Source}, and not {source}. Give all nodes the same [standby] source.");
        }

        if (Array.Find(usable, node => node.Cut is { } cut && cut.Seal == survey.NextNumber && cut.AtMs != atMs)?.Cut is { } begun)
        {
            string repetition = begun.AtMs is { } time ? $"with --at {Moment.Text(time)}" : "without --at";
            throw Refused($"An interrupted promotion has fixed the state of the standby already. Repeat the command {repetition}.");
        }

        if (atMs is null && Array.TrueForAll(usable, node => node is { Delay.Ticks: > 0, Timeline: 0, Cut: null }))
        {
            throw Refused(
                "The latest writes need a snapshot that the standby does not load yet, because of its delay. Set [standby] delay_minutes "
                    + "to 0, restart the nodes, and repeat the command. Or give --at with an earlier time."
            );
        }

        RequireNotPassed(usable, atMs);
        return usable;
    }

    /// <exception cref="PromotionException">A node has a write after the moment.</exception>
    public static void RequireNotPassed(IEnumerable<StandbyStatus> nodes, ulong? atMs)
    {
        if (nodes.FirstOrDefault(node => node.ReachedMs > atMs) is { } ahead)
        {
            throw Refused(
                $"Node {ahead.Self.Node} has replayed the writes until {Moment.Text(ahead.ReachedMs)} already, and cannot go back. "
                    + "Choose a later time, or use 'lattice restore --at' on the primary."
            );
        }
    }

    /// <summary>Returns why a node takes no part; empty if it does.</summary>
    public static string DescribeUnusable(SiteAnswer answer) =>
        answer.Standby switch
        {
            null => $"Node {answer.Node} does not answer.",
            { IsPromotable: true } => "",
            { Phase: StandbyPhase.Loading } loading =>
                $"Node {answer.Node} has not loaded its first snapshot yet. {loading.Problem}".TrimEnd(),
            { } other => other.Obstacle ?? other.Problem ?? "",
        };

    public static PromotionException Refused(string why) => new($"{why} Nothing was promoted.");
}
