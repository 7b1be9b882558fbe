using System.Diagnostics.Metrics;
using Lattice.Core.Consensus;
using Lattice.Core.Groups;
using Lattice.Core.Replication;
using Lattice.Core.Telemetry;
using Lattice.Core.Verification;

namespace Lattice.Core.Monitoring;

/// <summary>Observable metrics of a node's replicas.</summary>
internal static class ReplicaMetrics
{
    public static void AddTo(Meter meter, Func<NodeCore> core)
    {
        Gauge("lattice_group_leader", null, "1: this node leads the group.", r => r.Status.Role == RaftRole.Leader ? 1 : 0, Enumerable.Sum);
        Gauge(
            "lattice_group_has_leader",
            null,
            "1: this node knows a leader of the group.",
            r => r.Status.Leader != 0 ? 1 : 0,
            Enumerable.Min
        );
        Gauge("lattice_group_term", null, "Raft term of the group.", r => (long)r.Status.Term, Enumerable.Max);
        Gauge(
            "lattice_group_commit_index",
            null,
            "Index of the last entry that this node knows to be committed.",
            r => (long)r.Status.Commit,
            Enumerable.Max
        );
        Gauge(
            "lattice_group_applied_index",
            null,
            "Index of the last entry applied to the state of this node.",
            r => (long)r.Status.Applied.Index,
            Enumerable.Max
        );
        Gauge(
            "lattice_group_verified",
            null,
            "1: the group's state on this node agrees with the other replicas, or verification is off.",
            r => r.Status.Verification is VerificationState.Agrees or VerificationState.Off ? 1 : 0,
            Enumerable.Min
        );
        Gauge("lattice_proposals_pending", "{batch}", "Write batches accepted and not answered yet.", r => r.PendingWrites, Enumerable.Sum);
        Gauge("lattice_watchers", "{watch}", "Watches that this node serves.", r => r.Counters.Watchers, Enumerable.Sum);
        Gauge("lattice_watch_history_bytes", "By", "Size of the changes kept for watches.", r => r.Counters.HistoryBytes, Enumerable.Sum);
        Counter(
            "lattice_proposals_refused_total",
            "{batch}",
            "Write batches rejected: this node does not lead the group, is overloaded, or has too little free space.",
            r => r.RefusedWrites
        );
        Counter("lattice_entries_applied_total", "{entry}", "Applied entries.", r => r.Counters.Applied);
        Counter("lattice_elections_total", "{election}", "Elections started by this node.", r => r.Counters.Campaigns);
        Counter("lattice_elections_failed_total", "{election}", "Elections started and not won by this node.", r =>
            r.Counters.FailedCampaigns
        );
        Counter("lattice_leader_changes_total", "{change}", "Leader changes seen by this node.", r => r.Counters.LeaderChanges);
        Counter(
            "lattice_messages_dropped_total",
            "{message}",
            "Raft messages dropped because the group's inbox was full. Raft sends them again.",
            r => r.Status.DroppedMessages
        );
        Counter("lattice_cache_hits_total", "{read}", "Client reads answered from the record cache.", r => r.Loop.State.CacheReads.Hits);
        Counter("lattice_cache_misses_total", "{read}", "Client reads answered from the state.", r => r.Loop.State.CacheReads.Misses);
        meter.CreateObservableGauge(
            "lattice_follower_lag_entries",
            () => FollowerLags(core().Replicas),
            "{entry}",
            "Entries that the follower has not acknowledged. Maximum over the groups that this node leads."
        );
        meter.CreateObservableGauge(
            "lattice_cache_hit_ratio",
            () => HitRatio(core().Replicas),
            "1",
            "Share of client reads answered from the record cache since the start. 0 before the first read."
        );
        meter.CreateObservableGauge("lattice_cache_records", () => core().Cache.Count, "{record}", "Records in the cache.");
        meter.CreateObservableGauge(
            "lattice_cache_heads",
            () => core().Heads.Count,
            "{record}",
            "Records whose head is in memory. A write of another record has to read it first."
        );
        meter.CreateObservableGauge("lattice_cache_heads_bytes", () => core().Heads.Bytes, "By", "Memory used by those heads.");

        void Gauge(string name, string? unit, string meaning, Func<Replica, long> value, Func<IEnumerable<long>, long> ofSeveral) =>
            meter.CreateObservableGauge(name, () => OfEach(core().Replicas, value, ofSeveral), unit, meaning);
        void Counter(string name, string? unit, string meaning, Func<Replica, long> value) =>
            meter.CreateObservableCounter(name, () => OfEach(core().Replicas, value, Enumerable.Sum), unit, meaning);
    }

    /// <summary>One measurement per label. A label may stand for several groups.</summary>
    private static IEnumerable<Measurement<long>> OfEach(
        IEnumerable<Replica> replicas,
        Func<Replica, long> value,
        Func<IEnumerable<long>, long> ofSeveral
    ) => replicas.GroupBy(r => GroupLabel.Of(r.Group), value).Select(g => new Measurement<long>(ofSeveral(g), g.Key));

    private static IEnumerable<Measurement<long>> FollowerLags(IEnumerable<Replica> replicas)
    {
        var lags = new SortedDictionary<int, long>();
        foreach (Replica replica in replicas)
        {
            foreach (PeerProgress follower in replica.Counters.Followers)
            {
                if (follower.Node != replica.Node)
                {
                    long lag = Math.Max(0, (long)replica.Status.LastIndex - (long)follower.Match);
                    lags[follower.Node] = Math.Max(lags.GetValueOrDefault(follower.Node), lag);
                }
            }
        }

        return lags.Select(l => new Measurement<long>(l.Value, KeyValuePair.Create<string, object?>("peer", l.Key)));
    }

    private static double HitRatio(ICollection<Replica> replicas)
    {
        double hits = replicas.Sum(r => r.Loop.State.CacheReads.Hits);
        double reads = hits + replicas.Sum(r => r.Loop.State.CacheReads.Misses);
        return reads == 0 ? 0 : hits / reads;
    }
}
