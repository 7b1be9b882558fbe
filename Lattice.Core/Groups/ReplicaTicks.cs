using System.Collections.Concurrent;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Threading;

namespace Lattice.Core.Groups;

/// <summary>
/// Gives the replicas that are awake their ticks. After a start or the loss of a node, that may be a thousand. Their heartbeats and
/// campaigns are then slowed down: otherwise messages would wait longer than an election timeout, and no election would ever end.
/// </summary>
internal sealed class ReplicaTicks(ReplicaSettings settings)
{
    private const int ActiveGroupsPerTick = 128;
    private const int LeaderlessGroupsPerBackoffTick = 8;

    private readonly ConcurrentDictionary<int, bool> _unreachable = new();
    private volatile int _leaderless;

    /// <inheritdoc cref="IReplicaContext.ElectionBackoffTicks"/>
    public int ElectionBackoffTicks => _leaderless / LeaderlessGroupsPerBackoffTick;

    /// <summary>The next tick tells the leaders that messages to a node were lost, once for all lost frames. Thread-safe.</summary>
    public void ReportUnreachable(int node) => _unreachable[node] = true;

    /// <returns>Ticks until the next call is due.</returns>
    public int Tick(Replica[] replicas)
    {
        using WakeBatch wakes = WakeBatch.Begin();
        foreach ((int node, _) in _unreachable)
        {
            _unreachable.TryRemove(node, out _);
            foreach (Replica replica in replicas.Where(r => r.Status is { Role: RaftRole.Leader } s && s.Configuration.IsMember(node)))
            {
                replica.Do(loop => loop.Raft.ReportUnreachable(node));
            }
        }

        (int active, int leaderless) = (0, 0);
        foreach (Replica replica in replicas)
        {
            if (replica.Watch is null)
            {
                active += replica.IsQuiescent ? 0 : 1;
                leaderless += replica.Status.Leader == 0 ? 1 : 0;
                replica.Schedule();
            }
        }

        _leaderless = leaderless;
        int most = Math.Clamp(settings.ElectionTicks / 3, 1, settings.QuiescentTicks);
        return active == 0 ? settings.QuiescentTicks : Math.Min(1 + (active / ActiveGroupsPerTick), most);
    }
}
