using Lattice.Core.Groups;
using Lattice.Core.Upgrade;
using Microsoft.Extensions.Logging;

namespace Lattice.Core.Monitoring;

/// <summary>
/// Logs once when the log stalls or recovers, for each peer of another cluster or an older level, and for each history.
/// Used by the tick thread.
/// </summary>
internal sealed partial class NodeConditionLog(NodeCore core, string directory, ILogger logger)
{
    private readonly HashSet<int> _strangers = [];
    private readonly HashSet<int> _olderPeers = [];
    private bool _wasStalled;
    private ulong _history;

    public void LogChanges()
    {
        if (core.Stall.IsRecent != _wasStalled)
        {
            _wasStalled = !_wasStalled;
            if (_wasStalled)
            {
                LogStalled(directory, core.Stall.Duration.TotalSeconds);
            }
            else
            {
                LogRecovered(directory);
            }
        }

        if (core.History.Own is { } history && history.Id != _history)
        {
            _history = history.Id;
            LogHistory(history.Id);
        }

        if (core.OlderPeers.Any)
        {
            foreach (int node in core.OlderPeers.All.Where(_olderPeers.Add))
            {
                LogOlderPeer(OlderPeers.Describe(node));
            }
        }

        if (core.Strangers.Any || _strangers.Count > 0)
        {
            IReadOnlyDictionary<int, ulong> strangers = core.Strangers.All;
            _strangers.IntersectWith(strangers.Keys);
            foreach ((int node, ulong cluster) in strangers.Where(peer => _strangers.Add(peer.Key)))
            {
                LogStranger(node, cluster, core.Identity.ClusterId);
            }
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The disk of {Directory} has not completed a write of the log for {Seconds:0.#} s. "
            + "Nodes with working disks take over this node's groups. Check the disk and its file system"
    )]
    private partial void LogStalled(string directory, double seconds);

    [LoggerMessage(Level = LogLevel.Error, Message = "{Problem}")]
    private partial void LogOlderPeer(string problem);

    [LoggerMessage(Level = LogLevel.Information, Message = "The node's data belongs to the history {History:x16}")]
    private partial void LogHistory(ulong history);

    [LoggerMessage(Level = LogLevel.Information, Message = "The disk of {Directory} completes writes in time again")]
    private partial void LogRecovered(string directory);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Node {Node} has the data of another cluster ({Cluster:x16}, not {Own:x16}), so its messages are ignored. "
            + "Check which backup was restored there, and the peers in its configuration file"
    )]
    private partial void LogStranger(int node, ulong cluster, ulong own);
}
