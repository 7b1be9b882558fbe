using System.Collections.Immutable;
using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Threading;
using Lattice.Grains.Requests;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Page;

/// <param name="At">Milliseconds since 1970.</param>
/// <param name="Text">A sentence for the viewer.</param>
internal sealed record ClusterEvent(long At, string Text);

/// <summary>The latest elections, joins, moves and failures that this node has seen since its start. It looks once a second.</summary>
internal sealed partial class EventHistory(
    NodeInfo self,
    ReplicaHost host,
    MemberDirectory members,
    PeerLinks links,
    BackgroundTimeProvider time,
    ILogger<EventHistory> logger
) : PeriodicService(TimeSpan.FromSeconds(1), time, logger)
{
    private const int Capacity = 100;
    private const int MaxListedGroups = 5;

    private readonly TimeProvider _time = time;
    private readonly ILogger _logger = logger;
    private readonly Dictionary<int, ulong> _incarnations = [];
    private readonly Dictionary<int, bool> _isAlive = [];
    private Dictionary<uint, ulong> _terms = [];
    private SystemCatalog _catalog = SystemCatalog.Empty;
    private ImmutableSortedSet<int> _voters = [];

    /// <summary>Newest first. Any thread may read it.</summary>
    public ImmutableList<ClusterEvent> Latest { get; private set; } = [];

    protected override Task RunOnceAsync(CancellationToken stopping)
    {
        foreach (string text in Failures().Concat(LostData()).Concat(Joins()).Concat(Moves()).Concat(Elections()))
        {
            Latest = [new ClusterEvent(_time.GetUtcNow().ToUnixTimeMilliseconds(), text), .. Latest.Take(Capacity - 1)];
        }

        return Task.CompletedTask;
    }

    private static string Name(IReadOnlyCollection<uint> groups) =>
        groups.Count > MaxListedGroups
            ? $"{groups.Count} groups"
            : $"group {string.Join(", ", groups.Select(g => g == 0 ? "system" : $"{g}"))}";

    private IEnumerable<string> Failures()
    {
        // A peer that has never answered is no news.
        foreach (int node in members.Others().Where(node => links.Of(node).RoundTripUs > 0))
        {
            (bool isAlive, Silence? silence) = (links.Of(node).Alive, links.Of(node).Silence);
            if (_isAlive.GetValueOrDefault(node, true) != isAlive)
            {
                yield return isAlive ? $"Node {node} answers again." : $"Node {node} stopped answering: {silence?.Reason}.";
            }

            _isAlive[node] = isAlive;
        }
    }

    /// <summary>A member gets another incarnation only if it has lost its log.</summary>
    private IEnumerable<string> LostData()
    {
        if (host.StatusOf(SystemCatalog.Group)?.Configuration is not { } configuration)
        {
            yield break;
        }

        foreach (int removed in configuration.Removed)
        {
            _incarnations.Remove(removed);
        }

        foreach ((int node, ulong incarnation) in configuration.Incarnations.Where(member => member.Value != 0))
        {
            if (_incarnations.GetValueOrDefault(node, incarnation) != incarnation)
            {
                LogLostData(node);
                yield return $"Node {node} came back without its data.";
            }

            _incarnations[node] = incarnation;
        }
    }

    private IEnumerable<string> Joins()
    {
        // A node has no replicas while it rebuilds itself.
        ImmutableSortedSet<int> before = _voters;
        _voters = host.StatusOf(SystemCatalog.Group)?.Configuration.Voters ?? before;
        return before.IsEmpty
            ? []
            :
            [
                .. _voters.Except(before).Select(n => $"Node {n} joined."),
                .. before.Except(_voters).Select(n => $"Node {n} left, or lost its vote."),
            ];
    }

    private IEnumerable<string> Moves()
    {
        (SystemCatalog before, _catalog) = (_catalog, host.Catalog);
        if (!before.IsBootstrapped || ReferenceEquals(before, _catalog))
        {
            return [];
        }

        IEnumerable<string> slots = Enumerable
            .Range(0, SlotHash.Slots)
            .CountBy(slot => (From: before.GroupOf(slot), To: _catalog.GroupOf(slot)))
            .Where(moved => moved.Key.From != moved.Key.To)
            .Select(moved => $"{moved.Value} slots moved from group {moved.Key.From} to group {moved.Key.To}.");
        return slots.Concat(
            _catalog
                .Groups.Where(group =>
                    group.Id <= before.Groups.Length && !group.Nodes.Order().SequenceEqual(before.NodesOf(group.Id).Order())
                )
                .Select(group => $"Group {group.Id} began to move to nodes {string.Join(", ", group.Nodes.Order())}.")
        );
    }

    /// <summary>The first leader that a replica meets may have been elected long ago, unless it is this node.</summary>
    private IEnumerable<string> Elections()
    {
        IReadOnlyList<ReplicaStatus> replicas = host.Status().Replicas;
        ReplicaStatus[] elected =
        [
            .. replicas.Where(r => r.Leader != 0 && (_terms.TryGetValue(r.Group, out ulong term) ? term != r.Term : r.Leader == self.Node)),
        ];
        _terms = replicas
            .Where(r => r.Leader != 0 || _terms.ContainsKey(r.Group))
            .ToDictionary(r => r.Group, r => r.Leader != 0 ? r.Term : _terms[r.Group]);
        return elected.GroupBy(r => r.Leader, r => r.Group).Select(led => $"Node {led.Key} became the leader of {Name([.. led])}.");
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Node {Node} came back without its data. That is expected after a restore or a repair. Otherwise check that the volume "
            + "of its data directory is mounted"
    )]
    private partial void LogLostData(int node);
}
