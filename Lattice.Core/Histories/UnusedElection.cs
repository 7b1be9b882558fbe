using Lattice.Core.Log;
using Lattice.Core.Replication;

namespace Lattice.Core.Histories;

/// <summary>
/// Ends a forced election that has no write, once the majority that it was to replace goes on. Nothing is lost then, and clients that
/// reach both would otherwise read outdated records. Thread-safe.
/// </summary>
internal sealed class UnusedElection(NodeHistory own, Func<Replica[]> replicas)
{
    /// <summary>Called with each report of a peer. The check of the logs follows in the loops of the groups.</summary>
    public void Consider(HistoryReport peer)
    {
        if (FindReplacedElections(peer) is not [var first, ..] elections || !Array.TrueForAll(elections, IsElection))
        {
            return;
        }

        // An operator who has removed the majority's nodes has decided against them.
        HistoryReport self = own.Report();
        if (self.Removed.Contains(peer.Sender.Node))
        {
            return;
        }

        // Only a node with all groups knows of all writes.
        Replica[] all = replicas();
        if (first.Unbroken.Length > 0 || !all.Select(replica => replica.Group).Order().SequenceEqual(GroupsOf(first)))
        {
            return;
        }

        int uncheckedLogs = all.Length;
        foreach (Replica replica in all)
        {
            replica.Do(loop =>
            {
                if (HasNoWriteAfter(first.PointOf(replica.Group)!, loop.Log) && Interlocked.Decrement(ref uncheckedLogs) == 0)
                {
                    own.GiveWay(self.Id, peer.Own!);
                }
            });
        }
    }

    private static bool IsElection(Branch branch) => branch is { IsRestore: false, IsPromotion: false, IsContinuation: false };

    private static IEnumerable<uint> GroupsOf(Branch branch) => branch.Points.Select(point => point.Group).Order();

    /// <summary>Entries that a compaction has dropped may have been writes.</summary>
    private static bool HasNoWriteAfter(BranchPoint point, GroupLog log) =>
        log.Compacted.Index <= point.Last.Index
        && !log.EntriesAfter(point.Last.Index).Any(entry => HistoryJoin.IsWrite(point.Group, entry));

    /// <summary>Returns the recoveries of this node that the peer's majority has continued without; null if it is no such peer.</summary>
    private Branch[]? FindReplacedElections(HistoryReport peer)
    {
        bool isServing = peer.Successor is null && peer.Logs.Length > 0 && Array.TrueForAll(peer.Logs, log => log.HasLeader);
        History? present = own.Own;
        return isServing && peer.Own?.HasOutlasted(present) == true ? present!.Beyond(peer.Own) : null;
    }
}
