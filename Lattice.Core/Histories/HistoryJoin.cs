using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Log;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Wire;

namespace Lattice.Core.Histories;

/// <summary>
/// Takes a node into the history that has ended its own, while its replicas are closed. After a crash, the next start repeats it.
/// </summary>
internal sealed class HistoryJoin(NodeIdentity node, HistoryFile known, WriteAheadLog log, IStateEngine engine)
{
    /// <summary>The recoveries that have happened without this node; null if its data is not of an ancestor.</summary>
    public Branch[]? Missed { get; } =
        known.Successor!.Since(known.Own?.Id ?? 0)?.Where(b => !b.Participants.Contains(new Member(node.Node, node.Incarnation))).ToArray();

    /// <summary>The earliest point of each recovered group.</summary>
    private IEnumerable<BranchPoint> Points =>
        Missed!
            .SelectMany(branch => branch.Points)
            .OrderBy(point => (point.Group, point.Last.Term, point.Last.Index))
            .DistinctBy(point => point.Group);

    private bool HasVote => StateOf(SystemCatalog.Group).Configuration.Accepts(node.Node, node.IncarnationIn(SystemCatalog.Group));

    /// <summary>Whether the later history is known to have a group's log up to this entry.</summary>
    public bool IsKept(uint group, LogPosition entry) =>
        Missed is [_, ..] && Missed.All(branch => branch.Unbroken.Contains(group) || branch.PointOf(group)?.Continues(entry) == true);

    /// <summary>Returns why the node cannot join; null if it can.</summary>
    public string? FindObstacle()
    {
        if (Missed is null)
        {
            return "That history does not continue this node's data.";
        }

        if (Points.Where(HasLaterWrites).Select(point => point.Group).ToArray() is [_, ..] groups)
        {
            return $"This node has writes that the cluster lacks, in {string.Join(", ", groups.Select(NameOf))}.";
        }

        // Otherwise the machines that a restore has replaced could recover that history among themselves.
        return HasVote && !Array.TrueForAll(Missed, Expects)
            ? "This node is no member there, or another machine has taken its place."
            : null;
    }

    /// <exception cref="AbandonedHistoryException">The node cannot join. Nothing was changed.</exception>
    public HistoryFile Run(NodeIdentityFile identity, IDisk disk, string directory)
    {
        if (known.Own is { } own && known.Successor!.HasTakenOverFrom(own))
        {
            throw DescribeTakeover();
        }

        if (Missed is null && known.Successor!.HasOutlasted(known.Own))
        {
            throw new AbandonedHistoryException(
                $"Node {node.Node} has the data of an abandoned history. An election was forced on it, but the majority of the nodes has "
                    + $"gone on with the history {known.Successor}. The node had no write since that election, keeps its data, and does "
                    + $"not start with it. To join the running cluster, move {directory} aside and start the node. If it was removed, "
                    + $"also run 'lattice admin add-node {node.Node} ADDRESS'."
            );
        }

        if (FindObstacle() is { } obstacle)
        {
            throw new AbandonedHistoryException(
                $"Node {node.Node} has the data of an abandoned history. The cluster was restored or recovered without that data, and has "
                    + $"continued with the history {known.Successor}. {obstacle} The node keeps its data, and does not start with it. "
                    + $"'lattice admin export-abandoned {node.Node}' prints the records that only it has. "
                    + $"To join the running cluster, move {directory} aside and start the node. {DescribeReturn()}"
            );
        }

        // Returning nodes may be a majority of the former voters. With new incarnations, they cannot elect a leader of their own.
        identity.RenewIncarnations(Points.Select(point => point.Group));
        Erase([.. Points.Where(HasLaterEntries).Select(point => point.Group)]);
        var joined = new HistoryFile(node.Incarnation, known.Successor, Successor: null, Replaced: []);
        joined.Save(disk, directory);
        return joined;
    }

    /// <summary>Whether an entry may change what clients or operators have stored.</summary>
    public static bool IsWrite(uint group, Entry entry)
    {
        if (entry.Kind != EntryKind.Command)
        {
            return false;
        }

        return EntryPayload.Decode(entry.Data).Batches.Any(batch => group != SystemCatalog.Group || OperatorRecords.AreIn(batch.Span));
    }

    private static string NameOf(uint group) => group == SystemCatalog.Group ? "the access tokens or the catalog" : $"group {group}";

    /// <summary>A system group that has kept its leader may have added this node after the survey.</summary>
    private bool Expects(Branch branch) =>
        branch.Absent.Contains(node.Node)
        || (branch.Unbroken.Contains(SystemCatalog.Group) && branch.Participants.All(other => other.Node != node.Node));

    private AbandonedHistoryException DescribeTakeover()
    {
        bool hasLaterWrites = Missed is null || Points.Any(HasLaterWrites);
        string writes = hasLaterWrites
            ? $"'lattice admin export-abandoned {node.Node}' prints the records that only this node has."
            : "The new cluster has all its writes.";
        string restore = known.Own!.Beyond(known.Successor).Any(branch => branch.IsRestore)
            ? " Its restore did not know of that promotion. If the promoted cluster is lost, restore all nodes again."
            : "";
        return new AbandonedHistoryException(
            $"Node {node.Node} is of a former primary. A standby was promoted, and has continued with the history {known.Successor}. "
                + $"The node keeps its data, and never serves it again. {writes} With the archive of the new cluster as its "
                + $"[standby] source, it becomes a node of the standby. If the new cluster is lost for good, run "
                + $"'lattice restore {node.Node} --at latest --replace-promoted', as on each node here.{restore}"
        )
        {
            Promoted = known.Successor,
            HasLaterWrites = hasLaterWrites,
        };
    }

    private string DescribeReturn() =>
        HasVote
            ? "To return the whole cluster to this data instead, add --backup FILE to that command, and restore all nodes from the file."
            : "If you are restoring the whole cluster, a node was left out: stop all nodes, restore each, and only then start them.";

    private StateMachine StateOf(uint group) => new(engine, group, new StateLimits(), new RecordCache(0));

    private GroupLog? LogOf(uint group) => log.Groups.Contains(group) ? log.Group(group) : null;

    private bool HasLaterEntries(BranchPoint point) =>
        !node.Generations.IsDeleted(point.Group)
        && (
            !point.Includes(StateOf(point.Group).Applied)
            || (LogOf(point.Group) is { } own && !point.Includes(new LogPosition(own.LastIndex, own.Term(own.LastIndex))))
        );

    private bool HasLaterWrites(BranchPoint point) => HasLaterEntries(point) && (StateHasLaterWrites(point) || LogHasLaterWrites(point));

    private bool StateHasLaterWrites(BranchPoint point)
    {
        StateMachine state = StateOf(point.Group);
        ulong revision =
            point.Group == SystemCatalog.Group ? OperatorRecords.Keys.Max(key => state.Records.ReadToWrite(key).Revision) : state.Revision;
        return (!point.Includes(state.Applied) || HasSkippedTermOf(point)) && revision > point.Revision;
    }

    /// <summary>Uncommitted entries count too: another node may have acknowledged them.</summary>
    private bool LogHasLaterWrites(BranchPoint point)
    {
        bool mayLackAny = HasSkippedTermOf(point);
        return UnappliedEntriesOf(point.Group)
            .Any(entry => (mayLackAny || !point.Includes(new LogPosition(entry.Index, entry.Term))) && IsWrite(point.Group, entry));
    }

    /// <summary>A later leader may then have committed earlier entries that the point lacks (Raft paper, figure 8).</summary>
    private bool HasSkippedTermOf(BranchPoint point) =>
        StateOf(point.Group).Applied.Term != point.Last.Term && UnappliedEntriesOf(point.Group).All(entry => entry.Term != point.Last.Term);

    private IEnumerable<Entry> UnappliedEntriesOf(uint group) => LogOf(group)?.EntriesAfter(StateOf(group).Applied.Index) ?? [];

    /// <summary>Raft cannot take committed entries back, even those of mere elections. So the leaders send these groups anew.</summary>
    private void Erase(uint[] groups)
    {
        Array.ForEach(groups, log.RemoveGroup);
        log.Flush();
        log.Sync();
        Array.ForEach(groups, group => EpochCleanup.DropGroup(engine, group));
        engine.Flush();
    }
}
