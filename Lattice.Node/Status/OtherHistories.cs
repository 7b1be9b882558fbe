using System.Globalization;
using Lattice.Archive.Format;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Histories;
using Lattice.Core.Hosting;
using Lattice.Core.Telemetry;
using Lattice.Core.Threading;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Status;

/// <summary>Shows the nodes that stay in another history of the cluster: in the status, the log and a metric.</summary>
internal sealed partial class OtherHistories : PeriodicService
{
    private const string IncompleteRestore =
        " But if you are restoring the whole cluster, the running nodes were left out: stop all, restore each, and only then start them.";

    private const string UnwantedRecovery =
        " But if that data is the right one, add --backup FILE to the command, stop all nodes, and restore each from the file.";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    // A node closes its data and opens it again to join.
    private static readonly TimeSpan TimeToJoin = TimeSpan.FromSeconds(10);

    // A node that is no member matters only while it runs.
    private static readonly TimeSpan OutsiderIsShownFor = TimeSpan.FromSeconds(30);

    private readonly ReplicaHost _host;
    private readonly MemberDirectory _members;
    private readonly ILogger _logger;
    private readonly HashSet<int> _logged = [];

    public OtherHistories(
        ReplicaHost host,
        MemberDirectory members,
        ArchiveState archive,
        LatticeMeter meter,
        BackgroundTimeProvider time,
        ILogger<OtherHistories> logger
    )
        : base(Interval, time, logger)
    {
        (_host, _members, _logger) = (host, members, logger);
        meter.CreateObservableGauge(
            "lattice_nodes_with_other_history",
            () => Find().Count() + (archive.SecondPrimary is null ? 0 : 1),
            description: "Nodes that this node has met with another history of the cluster, and that need an operator."
        );
    }

    /// <summary>Returns each such node with the cause and the remedy.</summary>
    public IEnumerable<(int Node, string Problem)> Find()
    {
        foreach ((HistoryReport other, TimeSpan age) in _host.PeerHistories.Others)
        {
            int node = other.Sender.Node;
            bool isMember = _members.Expected().Contains(node);
            if (IsOnItsWay(other))
            {
                if (isMember && age > TimeToJoin)
                {
                    yield return (node, DescribeAbandoned(node) + (other.HasVote ? UnwantedRecovery : IncompleteRestore));
                }
            }
            else if (!_host.History.IsChanging && (isMember || age < OutsiderIsShownFor))
            {
                yield return (node, DescribeRivals(_host.History.Report(), other));
            }
        }
    }

    /// <summary>Describes the members that may have another history, and of which this process has heard nothing.</summary>
    public IEnumerable<string> FindMissing(Configuration cluster, Func<int, bool> isAlive)
    {
        if (_host.History.Own?.Branches is not [.., var last])
        {
            return [];
        }

        IEnumerable<string> absent =
            from node in last.Absent
            where cluster.IsMember(node) && !cluster.IsVoter(node) && IsSilent(node)
            select DescribeAbsent(node, last);

        // An emptied node has another incarnation.
        IEnumerable<string> rivals =
            from member in last.Rivals ?? []
            where cluster.Accepts(member.Node, member.Incarnation) && IsSilent(member.Node)
            select DescribeSilentRival(member.Node);
        return absent.Concat(rivals);

        bool IsSilent(int node) => !isAlive(node) && !_host.PeerHistories.HasOther(node) && !_host.PeerHistories.Shares(node);
    }

    /// <inheritdoc/>
    protected override Task RunOnceAsync(CancellationToken stopping)
    {
        (int Node, string Problem)[] found = [.. Find()];
        _logged.IntersectWith(found.Select(other => other.Node));
        foreach ((_, string problem) in found.Where(other => _logged.Add(other.Node)))
        {
            LogOtherHistory(problem);
        }

        return Task.CompletedTask;
    }

    private static string NameOf(Branch branch) => branch.IsRestore ? "restore" : "forced election";

    private static string DescribeAbsent(int node, Branch branch) =>
        $"Node {node} has missed the {NameOf(branch)} at {Moment.Text(branch.BeganMs)}, and may have writes that the cluster lacks. "
        + $"Start it. If it ends with exit code 65, 'lattice admin export-abandoned {node}' on its machine prints them."
        + UnwantedRecovery;

    private static string DescribeSilentRival(int node) =>
        $"Node {node} has begun another history with a forced election or a restore, and may serve other data than this majority. "
        + "Choose one. Back up the nodes of the other one, stop them, move their data directories aside, and start them again. "
        + $"If node {node} is lost, run 'lattice admin remove-node {node}'.";

    private static string DescribeAbandoned(int node) =>
        $"Node {node} cannot join, or has stopped while it tried: its data is of a history that the cluster has left. "
        + $"On its machine, 'lattice admin export-abandoned {node}' prints the records that only it has. "
        + "Save them, move its data directory aside, and start it.";

    private static string DescribeRivals(HistoryReport own, HistoryReport other) =>
        $"Node {other.Sender.Node} has another history than node {own.Sender.Node}, and neither ends the other. "
        + $"{Describe(other, own.Own)} {Describe(own, other.Own)} Choose one. Back up the nodes of the other one, stop them, "
        + "move their data directories aside, and start them again.";

    private static string Describe(HistoryReport node, History? rival)
    {
        string name = $"The history of node {node.Sender.Node} ({node.Own?.ToString() ?? "the first one"})";
        if (node.Own?.Beyond(rival) is not [var branch, ..])
        {
            return $"{name} has {CountEntries(node, since: null)} log entries in its data groups.";
        }

        if (branch.IsContinuation)
        {
            Branch? parting = rival?.Beyond(node.Own).FirstOrDefault();
            return $"{name} has kept its majority, and has added {CountEntries(node, parting)} log entries to its data groups.";
        }

        return $"{name} began with a {NameOf(branch)} at {Moment.Text(branch.BeganMs)}, "
            + $"and has added {CountEntries(node, branch)} log entries to its data groups.";
    }

    private static string CountEntries(HistoryReport node, Branch? since) =>
        node
            .Logs.Where(log => log.Group != SystemCatalog.Group && since?.Unbroken.Contains(log.Group) != true)
            .Sum(log => Math.Max(0, (long)log.Last.Index - (long)(since?.PointOf(log.Group)?.Last.Index ?? 0)))
            .ToString("N0", CultureInfo.InvariantCulture);

    /// <summary>Whether the node leaves its history by itself when it hears of this one.</summary>
    private bool IsOnItsWay(HistoryReport other) => other.Successor is not null || other.IsEmpty || IsEndedByOwn(other);

    /// <summary>No node ends a history that has removed it.</summary>
    private bool IsEndedByOwn(HistoryReport other) =>
        _host.History.Report() is { Own: { } own } self
        && other.IsEndedBy(own, _host.Catalog.ClusterId)
        && !other.Removed.Contains(self.Sender.Node);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Problem}")]
    private partial void LogOtherHistory(string problem);
}
