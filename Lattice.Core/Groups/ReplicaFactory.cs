using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Log;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Tracing;

namespace Lattice.Core.Groups;

/// <summary>Creates the replicas of a node from its log and its state.</summary>
internal sealed class ReplicaFactory(
    NodeCoreOptions options,
    NodeDevices devices,
    StartupIdentity startup,
    NodeIdentityFile identity,
    ClusterRecords cluster,
    WriteAheadLog log,
    BufferedStateEngine engine,
    CausalTrace trace,
    ClusterWallClock wallClock,
    IRecoveryGate recoveries
)
{
    private readonly ByteBudget _waitingWrites = new(options.WaitingWriteBytes);

    /// <summary>Records in memory, shared by all groups.</summary>
    public RecordCache Cache { get; } = new(options.CacheSize, options.CacheBytes);

    public HeadTable Heads { get; } = new(options.HeadTableBytes, options.HeadSeed);

    public BootCheck BootCheck { get; } = new(options, devices);

    /// <summary>Creates the replica of the system group.</summary>
    public Replica CreateSystemGroup(IReplicaContext context)
    {
        // Not the node's own limits: all replicas must decide alike.
        var state = new StateMachine(engine, 0, new StateLimits(), Cache);
        BootCheck.Run(state);
        return Create(0, state, context);
    }

    /// <summary>
    /// Creates the replicas of data groups. A node that the catalogue names as a first member starts from the first configuration.
    /// Others start
    /// empty and without a vote, and the group's leader adds them.
    /// </summary>
    public List<Replica> CreateDataGroups(SystemCatalog catalog, IEnumerable<GroupRecord> records, IReplicaContext context)
    {
        var states = new List<(uint Group, StateMachine State)>();
        bool bootstrapped = false;
        HashSet<uint> logged = [.. log.Groups];
        foreach (GroupRecord record in records)
        {
            bool isFirstMember = IsInitialMember(record) && !logged.Contains(record.Id);
            var state = new StateMachine(engine, record.Id, catalog.Limits, Cache, Heads, slot => catalog.FirstGroupOf(slot) == record.Id);
            if (isFirstMember && state.Applied.Index == 0)
            {
                state.Bootstrap(catalog.FirstMembersOf(record), GroupRecord.FirstEntry);
            }

            // An earlier attempt may have written the state, and failed to flush it.
            bootstrapped |= isFirstMember;
            BootCheck.Run(state);
            states.Add((record.Id, state));
        }

        if (bootstrapped)
        {
            // The log must not say that a group began before the state says with which members.
            engine.Flush();
        }

        return [.. states.Select(s => Create(s.Group, s.State, context))];
    }

    /// <summary>Whether this node's replica is one with which the group begins.</summary>
    public bool IsInitialMember(GroupRecord record) =>
        record.Founders.GetValueOrDefault(options.Node) == identity.Identity.IncarnationIn(record.Id);

    /// <summary>Whether a new group should be led by this node: it campaigns at once, without an election timeout.</summary>
    public bool LeadsFirst(Replica replica, IReplicaContext context) =>
        replica.Loop.State.Applied == GroupRecord.FirstEntry
        && LeaderBalancer.Preferred(replica.Group, replica.Loop.State.Configuration, context) == options.Node;

    private Replica Create(uint group, StateMachine state, IReplicaContext context)
    {
        ulong incarnation = identity.Identity.IncarnationIn(group);
        GroupLog groupLog = log.Group(group);
        LogRecoveryRules.Reconcile(group, options.DataDirectory, groupLog, state);
        RaftOptions raftOptions = options.Replica.Raft(options.Node, incarnation, new Random(devices.Random.Next()), recoveries) with
        {
            Peers = options.Peers,
            Group = group,
            ElectionBackoffTicks = () => group == 0 ? 0 : context.ElectionBackoffTicks,
            ClusterNodes = () => cluster.Catalog.NodesOf(group).IsEmpty ? null : cluster.Members.Incarnations.Keys,
            BootstrapPeers = group == 0 && startup.MayBootstrap ? options.Peers : [],
            BootstrapClusterId = (ulong)devices.Random.NextInt64(1, long.MaxValue),
            TimeOfRecovery = () => wallClock.NowUs,
        };
        var raft = new RaftNode(raftOptions, groupLog, groupLog.HardState, state.Configuration, state.Applied.Index);
        var components = new ReplicaComponents(
            group,
            options.Node,
            incarnation,
            raft,
            groupLog,
            log,
            state,
            engine,
            trace,
            devices.Timings?.Of(group),
            group == SystemCatalog.Group ? null : _waitingWrites
        );
        return new Replica(components, options.Replica, devices.Time, devices.Transport, context);
    }
}
