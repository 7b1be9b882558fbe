using System.Collections.Concurrent;
using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;

namespace Lattice.Core.Groups;

/// <summary>Result of a request to raise the feature level.</summary>
public enum RaiseOutcome
{
    /// <summary>The level is raised, or already was.</summary>
    Done = 1,

    /// <summary>This node does not lead the system group, or there was no agreement in time.</summary>
    NotAgreed = 2,

    /// <summary>A member is unreachable, or supports no higher level.</summary>
    NotAllReady = 3,
}

/// <summary>
/// Raises the cluster's feature level, in the loop of the system group's leader. Every frame contains the levels that its sender
/// supports. Once all members support a higher level, the leader records this with the time. The level is raised when an operator
/// requests it, or after <see cref="NodeCoreOptions.FinalizeAfter"/>. Until then, every node can be downgraded.
/// A level below those of this binary is raised at once.
/// </summary>
internal sealed class FeatureLevelController(NodeCoreOptions options, TimeProvider time)
{
    private const int TicksBetweenLooks = 20;

    private readonly ConcurrentDictionary<int, LevelRange> _heard = new();
    private int _ticks;
    private bool _inFlight;
    private long _recoveredAtMs;

    /// <summary>Records the levels that a peer's frame contains.</summary>
    public void Heard(int node, LevelRange levels)
    {
        if (!_heard.TryGetValue(node, out LevelRange known) || known != levels)
        {
            _heard[node] = levels;
        }
    }

    /// <summary>The system group was recovered: the cluster was restored from a backup, or has lost a part of its log.</summary>
    public void Recovered() => Volatile.Write(ref _recoveredAtMs, time.GetUtcNow().ToUnixTimeMilliseconds());

    /// <summary>Called in the system group's loop.</summary>
    public void Tick(ReplicaLoop system, ClusterLevel now)
    {
        // The first history waits for the level.
        if (++_ticks < TicksBetweenLooks && now.Level >= options.Levels.Oldest)
        {
            return;
        }

        _ticks = 0;
        if (!IsLed(system) || _inFlight)
        {
            return;
        }

        ClusterLevel due = Due(now, Reach(system.Raft));
        if (due != now)
        {
            Write(system, now, due, static _ => { });
        }
    }

    /// <summary>
    /// Raises the level to the highest one that all members support, on an operator's request. Called in the system group's loop.
    /// </summary>
    public void Raise(ReplicaLoop system, ClusterLevel now, Action<RaiseOutcome> done)
    {
        if (!IsLed(system) || _inFlight)
        {
            done(RaiseOutcome.NotAgreed);
        }
        else if (Reach(system.Raft) is not { } reach || reach < now.Level)
        {
            done(RaiseOutcome.NotAllReady);
        }
        else if (reach == now.Level)
        {
            done(options.Levels.Newest > reach ? RaiseOutcome.NotAllReady : RaiseOutcome.Done);
        }
        else
        {
            Write(system, now, new ClusterLevel { Level = reach }, done);
        }
    }

    /// <summary>The record to write.</summary>
    /// <param name="highest">The highest level that all members support; null: a member is unreachable.</param>
    internal ClusterLevel Due(ClusterLevel now, int? highest)
    {
        if (options.Levels.IsAbove(now.Level))
        {
            // The leader works at this level already. So do its voters, or it would not have heard them.
            return new ClusterLevel { Level = options.Levels.Oldest };
        }

        if (highest is not { } reach)
        {
            // A short absence of a member, such as a restart, does not reset the waiting time.
            return now;
        }

        if (now.Level == 0)
        {
            // A new cluster has no older version to return to.
            return new ClusterLevel { Level = reach };
        }

        if (reach <= now.Level)
        {
            // A node may have been downgraded.
            return now with { Next = 0, NextSinceMs = 0 };
        }

        long recoveredAtMs = Volatile.Read(ref _recoveredAtMs);
        long ms = time.GetUtcNow().ToUnixTimeMilliseconds();
        if (now.Next != reach || now.NextSinceMs > ms || (now.NextSinceMs < recoveredAtMs && recoveredAtMs <= ms))
        {
            // A time in the future was written by a clock that was ahead. One before a recovery is as old as the backup.
            return now with { Next = reach, NextSinceMs = ms };
        }

        return options.FinalizeAfter > TimeSpan.Zero && ms - now.NextSinceMs >= options.FinalizeAfter.TotalMilliseconds
            ? new ClusterLevel { Level = reach }
            : now;
    }

    private static bool IsLed(ReplicaLoop system) => system.Raft.Role == RaftRole.Leader && system.Raft.Configuration.ClusterId != 0;

    /// <summary>The highest level that all members support; null: a member is unreachable at present.</summary>
    private int? Reach(RaftNode raft)
    {
        int reach = options.Levels.Newest;
        foreach (PeerProgress peer in raft.Progress)
        {
            if (peer.Node == raft.Node)
            {
                continue;
            }

            if (!peer.RecentActive || !_heard.TryGetValue(peer.Node, out LevelRange levels))
            {
                return null;
            }

            reach = Math.Min(reach, levels.Newest);
        }

        return reach;
    }

    private void Write(ReplicaLoop system, ClusterLevel now, ClusterLevel next, Action<RaiseOutcome> done)
    {
        // The write requires the record that was read: a new leader that has not applied all entries yet must not lower the
        // level.
        byte[] key = Encoding.UTF8.GetBytes(ClusterLevel.Key);
        Condition isUnchanged = now == ClusterLevel.Unset ? Condition.IsAbsent(key) : Condition.HasValue(key, now.Encode());
        _inFlight = true;
        system.Write(SystemRecordBatch.Write(key, next.Encode(), isUnchanged), outcome =>
        {
            _inFlight = false;
            done(
                outcome.Kind == OutcomeKind.Done && WriteBatch.DecodeResults(outcome.Result)[0].Status == CommandStatus.Done
                    ? RaiseOutcome.Done
                    : RaiseOutcome.NotAgreed
            );
        });
    }
}
