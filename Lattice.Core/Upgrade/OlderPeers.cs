using System.Collections.Concurrent;

namespace Lattice.Core.Upgrade;

/// <summary>
/// The peers that work below the lowest level of this binary. They could not read its entries, and would recover a group without beginning
/// a history. So their frames are dropped, which Raft tolerates like a partition. Thread-safe.
/// </summary>
internal sealed class OlderPeers(LevelRange own)
{
    private readonly ConcurrentDictionary<int, bool> _nodes = new();

    public bool Any => !_nodes.IsEmpty;

    /// <summary>The peers whose last frame was dropped.</summary>
    public int[] All => [.. _nodes.Keys.Order()];

    public static string Describe(int node) =>
        $"Node {node} runs a version before 0.6.0, or the upgrade to that version was not finalized. This version cannot work beside it, "
        + "and ignores its messages. Stop all nodes, install this version on each, and start them again. No data is lost.";

    /// <summary>Whether a frame has to be dropped.</summary>
    /// <param name="levels">The levels that the sender's binary supports.</param>
    /// <param name="hasHistory">Whether it has a history, which shows that its cluster has reached the level of histories.</param>
    /// <param name="recordedLevel">The cluster's level, as this node has applied it; 0: none yet.</param>
    public bool IsOlder(int sender, LevelRange levels, bool hasHistory, int recordedLevel)
    {
        // An empty node has no history either. So this only counts while the cluster's own record is old.
        bool worksAtOldLevel = levels.Oldest < own.Oldest && !hasHistory && own.IsAbove(recordedLevel);
        if (levels.Newest < own.Oldest || worksAtOldLevel)
        {
            _nodes[sender] = true;
            return true;
        }

        _ = _nodes.ContainsKey(sender) && _nodes.TryRemove(sender, out _);
        return false;
    }
}
