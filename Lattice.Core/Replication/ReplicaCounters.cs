using Lattice.Core.Consensus;

namespace Lattice.Core.Replication;

/// <summary>Counters of a replica. Written only by its loop, read by any thread.</summary>
internal sealed class ReplicaCounters
{
    private long _campaigns;
    private long _failedCampaigns;
    private long _leaderChanges;
    private long _applied;
    private long _refused;
    private long _busy;
    private long _watchers;
    private long _historyBytes;
    private long _stateBytes;
    private IReadOnlyList<PeerProgress> _followers = [];

    /// <summary>Elections that this replica started.</summary>
    public long Campaigns => Volatile.Read(ref _campaigns);

    /// <summary>Elections that this replica started and did not win.</summary>
    public long FailedCampaigns => Volatile.Read(ref _failedCampaigns);

    /// <summary>Number of observed leader changes.</summary>
    public long LeaderChanges => Volatile.Read(ref _leaderChanges);

    public long Applied => Volatile.Read(ref _applied);

    /// <summary>Writes rejected by the loop: no leader, no free disk space, or too many writes in progress.</summary>
    public long Refused => Volatile.Read(ref _refused);

    /// <summary>Progress of the followers at the last tick; empty unless this replica leads.</summary>
    public IReadOnlyList<PeerProgress> Followers => Volatile.Read(ref _followers);

    /// <summary>Time that the loop has run.</summary>
    public TimeSpan Busy => new(Volatile.Read(ref _busy));

    /// <summary>Watches that wait for changes on this replica.</summary>
    public long Watchers => Volatile.Read(ref _watchers);

    /// <summary>Size of the changes that the group keeps for watches.</summary>
    public long HistoryBytes => Volatile.Read(ref _historyBytes);

    /// <summary>Estimated size of the state. Unlike the counters, it is measured outside the loop.</summary>
    public long StateBytes
    {
        get => Volatile.Read(ref _stateBytes);
        set => Volatile.Write(ref _stateBytes, value);
    }

    public void Watched(long watchers, long historyBytes)
    {
        Volatile.Write(ref _watchers, watchers);
        Volatile.Write(ref _historyBytes, historyBytes);
    }

    public void Ran(TimeSpan duration) => Volatile.Write(ref _busy, _busy + duration.Ticks);

    public void Observe(RaftNode raft)
    {
        Volatile.Write(ref _campaigns, raft.Campaigns);
        Volatile.Write(ref _failedCampaigns, raft.FailedCampaigns);
    }

    public void LeaderChanged() => Volatile.Write(ref _leaderChanges, _leaderChanges + 1);

    public void EntriesApplied(int entries) => Volatile.Write(ref _applied, _applied + entries);

    public void WritesRefused(int writes) => Volatile.Write(ref _refused, _refused + writes);

    public void Ticked(RaftNode raft) => Volatile.Write(ref _followers, raft.Progress);
}
