namespace Lattice.Core.Consensus;

/// <summary>Raft settings of one replica. Immutable; times are in ticks of the caller's clock.</summary>
internal sealed record RaftOptions
{
    /// <summary>Node id, from 1.</summary>
    public required int Node { get; init; }

    /// <summary>
    /// Incarnation of this replica, not 0. It changes whenever votes or acknowledged entries may be lost. Messages of an
    /// incarnation other than the configured one do not count.
    /// </summary>
    public required ulong Incarnation { get; init; }

    /// <summary>Source of the randomized election timeouts.</summary>
    public required Random Random { get; init; }

    /// <summary>
    /// Nodes in the configuration file, including this one. They are asked for the leader if it is unknown. They and the voters
    /// must agree before a group is recovered. If empty, only the members of the group are known.
    /// </summary>
    public IReadOnlyList<int> Peers { get; init; } = [];

    /// <summary>
    /// For a group that moves between nodes: returns all nodes of the cluster, any of which may have a replica. They take the place of
    /// <see cref="Peers"/> in a recovery. Returns null for a group that is on every node.
    /// </summary>
    public Func<IEnumerable<int>?> ClusterNodes { get; init; } = static () => null;

    /// <summary>
    /// Nodes that may bootstrap the cluster together, including this one. Empty if this node has ever belonged to a cluster.
    /// </summary>
    public IReadOnlyList<int> BootstrapPeers { get; init; } = [];

    /// <summary>Cluster id to use if this node leads the bootstrap; random, not 0.</summary>
    public ulong BootstrapClusterId { get; init; }

    /// <summary>
    /// Returns the time of a recovery, in microseconds since 1970. It is stored in the first entry, and the state machine raises the
    /// revision by it.
    /// </summary>
    public Func<ulong> TimeOfRecovery { get; init; } = static () => 0;

    /// <summary>Permits the recoveries of the group.</summary>
    public required IRecoveryGate RecoveryGate { get; init; }

    /// <summary>The group, for <see cref="RecoveryGate"/>.</summary>
    internal uint Group { get; init; }

    /// <summary>Minimum election timeout in ticks, at least 2. Each timeout is drawn from [ElectionTicks, 2 * ElectionTicks).</summary>
    public int ElectionTicks { get; init; } = 10;

    /// <summary>Returns the ticks by which timeouts are extended at present. A replica without a leader draws a part of them.</summary>
    internal Func<int> ElectionBackoffTicks { get; init; } = static () => 0;

    /// <summary>Ticks between heartbeats, less than <see cref="ElectionTicks"/>.</summary>
    public int HeartbeatTicks { get; init; } = 1;

    /// <summary>
    /// Ticks between heartbeats of a quiescent group, at least <see cref="HeartbeatTicks"/>. A group is quiescent once every member
    /// has held the whole log for an election timeout. Its heartbeats tell the followers to extend their election timeout.
    /// </summary>
    public int QuiescentTicks { get; init; } = 1;

    /// <summary>Maximum number of entries in one append.</summary>
    public int MaxEntriesPerAppend { get; init; } = 100;

    /// <summary>Maximum bytes of entries in one append. A larger entry is sent alone.</summary>
    public int MaxBytesPerAppend { get; init; } = 1 << 20;

    /// <summary>Maximum number of in-flight appends to one follower.</summary>
    public int MaxInflightAppends { get; init; } = 64;

    /// <summary>In-flight bytes to one follower at which sending pauses.</summary>
    public long MaxInflightBytes { get; init; } = 16 << 20;

    /// <summary>
    /// Bytes of this leader's uncommitted entries at which proposals are rejected. If there are none, a proposal of any size is
    /// accepted.
    /// </summary>
    public long MaxUncommittedBytes { get; init; } = 64 << 20;

    /// <summary>Maximum bytes of committed entries in one <see cref="Ready"/>.</summary>
    public int MaxCommittedBytes { get; init; } = 4 << 20;

    /// <summary>Maximum number of reads that wait for a read index in this replica; further ones are rejected.</summary>
    public int MaxPendingReads { get; init; } = 8192;

    /// <summary>
    /// Whether a leader serves reads from its lease instead of asking a majority. All members must use the same value, because it
    /// also makes the followers honor the lease. Needs clocks that tick at nearly the same rate (dissertation, 6.4.1).
    /// </summary>
    public bool LeaseReads { get; init; }

    /// <summary>
    /// Ticks for which a heartbeat answered by a majority lets the leader serve reads alone. The followers grant no vote for an
    /// election timeout. The lease is shorter than that by a fifth, and by at least 2 ticks, to tolerate clock drift.
    /// </summary>
    internal int LeaseTicks => ElectionTicks - Math.Max(2, ElectionTicks / 5);

    /// <summary>
    /// Hash of the set of bootstrap peers. Nodes with different sets must not bootstrap together: their majorities might not overlap.
    /// </summary>
    internal ulong BootstrapPeersHash => HashOf(BootstrapPeers);

    internal static void Validate(RaftOptions options)
    {
        Require(nameof(Node), options.Node, 1);
        Require(nameof(Incarnation), options.Incarnation > 0 ? 1 : 0, 1);
        Require(nameof(HeartbeatTicks), options.HeartbeatTicks, 1);
        Require(nameof(QuiescentTicks), options.QuiescentTicks, options.HeartbeatTicks);
        Require(nameof(ElectionTicks), options.ElectionTicks, options.HeartbeatTicks + 1);
        Require(nameof(MaxEntriesPerAppend), options.MaxEntriesPerAppend, 1);
        Require(nameof(MaxBytesPerAppend), options.MaxBytesPerAppend, 1);
        Require(nameof(MaxInflightAppends), options.MaxInflightAppends, 1);
        Require(nameof(MaxInflightBytes), options.MaxInflightBytes, 1);
        Require(nameof(MaxUncommittedBytes), options.MaxUncommittedBytes, 1);
        Require(nameof(MaxCommittedBytes), options.MaxCommittedBytes, 1);
        Require(nameof(MaxPendingReads), options.MaxPendingReads, 1);

        void Require(string name, long value, long least)
        {
            if (value < least)
            {
                throw new ArgumentException($"{name} is {value}; it must be at least {least}.", nameof(options));
            }
        }
    }

    private static ulong HashOf(IReadOnlyList<int> peers)
    {
        // FNV-1a over the ids in ascending order.
        ulong key = 14695981039346656037;
        foreach (int peer in peers.Order())
        {
            key = (key ^ (uint)peer) * 1099511628211;
        }

        return key;
    }
}
