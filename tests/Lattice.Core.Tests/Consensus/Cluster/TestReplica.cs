using Lattice.Core.Consensus;

namespace Lattice.Core.Tests.Consensus.Cluster;

/// <summary>
/// A replica with a minimal host: executes each <see cref="Ready"/> on a log that can crash. Its state consists only of the
/// applied position and the configuration.
/// </summary>
internal sealed class TestReplica(int node, ulong incarnation, Func<RaftOptions, RaftOptions> configure)
{
    private readonly Queue<(LogPosition Last, IReadOnlyList<Message> Messages)> _unsynced = new();
    private RaftNode? _raft;

    public int Node { get; } = node;

    public ulong Incarnation { get; private set; } = incarnation;

    public Member Member => new(Node, Incarnation);

    public TestHistories Histories { get; set; } = new();

    public MemoryLog Log { get; private set; } = new();

    public RaftNode Raft => _raft ?? throw new InvalidOperationException($"Node {Node} is down.");

    public bool IsUp => _raft is not null;

    public LogPosition Applied { get; private set; }

    public Configuration Configuration { get; private set; } = Configuration.Empty;

    /// <summary>The part of the state that survives a crash.</summary>
    public SnapshotMetadata Durable { get; private set; } = new(default, Configuration.Empty);

    public List<ReadState> Reads { get; } = [];

    /// <summary>Receives a description of each event.</summary>
    public Action<string> Report { get; set; } = _ => { };

    public Action<Entry> OnApplied { get; set; } = _ => { };

    public Action<Message> Send { get; set; } = _ => { };

    public Action<Member> OnJoinRequest { get; set; } = _ => { };

    /// <summary>Starts node 1 as a member of a bootstrapped group with these voters.</summary>
    public static TestReplica StartVoter(params int[] voters)
    {
        var replica = new TestReplica(1, 11, options => options with { Random = new FixedTimeouts(options.Node) });
        replica.Seed(
            new LogPosition(1, 1),
            new Configuration
            {
                ClusterId = 7,
                Voters = [.. voters],
                Incarnations = Configuration.Empty.Incarnations.AddRange(
                    voters.Select(node => KeyValuePair.Create(node, ((ulong)node * 10) + 1))
                ),
            }
        );
        replica.Start();
        return replica;
    }

    /// <summary>Starts with an initial state that the other replicas have, too.</summary>
    public void Seed(LogPosition applied, Configuration configuration)
    {
        Log = new MemoryLog();
        Log.Reset(applied);
        Log.SyncOne();
        (Applied, Configuration) = (applied, configuration);
        Durable = new SnapshotMetadata(applied, configuration);
    }

    public void Start(bool mayFound = false, int[]? peers = null)
    {
        RaftOptions options = configure(
            new RaftOptions
            {
                Node = Node,
                Incarnation = Incarnation,
                Random = Random.Shared,
                RecoveryGate = Histories.GateOf(Member),
            }
        );
        options = options with
        {
            BootstrapPeers = mayFound ? peers ?? [] : [],
            Peers = peers ?? [],
            BootstrapClusterId = (ulong)(1000 + Node),
        };
        if (Applied.Index > Log.LastIndex || (Applied.Index >= Log.FirstIndex && Log.Term(Applied.Index) != Applied.Term))
        {
            // The crash came after a snapshot was installed and before the log was reset.
            Log.Reset(Applied);
            Log.SyncOne();
        }

        _raft = new RaftNode(options, Log, Log.HardState, Configuration, Applied.Index);
    }

    /// <summary>Loses everything that is not durable.</summary>
    public void Crash()
    {
        _raft = null;
        _unsynced.Clear();
        Log.Crash();
        (Applied, Configuration) = Durable;
        Reads.Clear();
    }

    /// <summary>Replaces the disk: a new incarnation, empty or with a restored state.</summary>
    public void Replace(ulong incarnation, SnapshotMetadata? restored)
    {
        Crash();
        Incarnation = incarnation;
        Seed(restored?.Position ?? default, restored?.Configuration ?? Configuration.Empty);
    }

    /// <summary>Makes the current state durable.</summary>
    public void Flush() => Durable = new SnapshotMetadata(Applied, Configuration);

    /// <summary>Executes one <see cref="Ready"/>; false: there is none.</summary>
    public bool Execute()
    {
        if (!Raft.HasReady)
        {
            return false;
        }

        Ready ready = Raft.TakeReady();
        if (ready.Entries.Count > 0 || ready.HardState is not null)
        {
            Log.Append(ready.Entries, ready.HardState);
            LogPosition last = ready.Entries.Count > 0 ? new LogPosition(ready.Entries[^1].Index, ready.Entries[^1].Term) : default;
            _unsynced.Enqueue((last, ready.MessagesAfterPersist));
        }
        else if (ready.MessagesAfterPersist.Count > 0)
        {
            if (_unsynced.Count > 0)
            {
                // Nothing new to write, but the messages may depend on an earlier write that is not synced yet.
                Log.Append([], null);
                _unsynced.Enqueue((default, ready.MessagesAfterPersist));
            }
            else
            {
                SendAll(ready.MessagesAfterPersist);
            }
        }

        SendAll(ready.Messages);
        Apply(ready.Committed);
        foreach (ReadState read in ready.Reads)
        {
            Reads.Add(read);
            Report(read.Refused ? $"{Node} read {read.Context} refused" : $"{Node} read {read.Context} at {read.Index}");
        }

        foreach (Member member in ready.JoinRequests)
        {
            Report($"{Node} is asked to take in {member.Node}/{member.Incarnation}");
            OnJoinRequest(member);
        }

        return true;
    }

    /// <summary>Executes and syncs until there is nothing left to do.</summary>
    public void ExecuteAll()
    {
        while (Execute() || SyncOne()) { }
    }

    /// <summary>Syncs the oldest write and sends the messages that waited for it; false: there is none.</summary>
    public bool SyncOne()
    {
        if (Log.UnsyncedCount == 0)
        {
            return false;
        }

        Log.SyncOne();
        (LogPosition last, IReadOnlyList<Message> messages) = _unsynced.Dequeue();
        if (last.Index > 0)
        {
            Raft.Persisted(last);
        }

        SendAll(messages);
        return true;
    }

    /// <summary>Installs a snapshot from another replica; false: it is not needed.</summary>
    public bool Install(SnapshotMetadata snapshot)
    {
        if (!Raft.WantsSnapshot(snapshot.Position))
        {
            return false;
        }

        (Applied, Configuration) = snapshot;
        Flush();
        Log.Reset(snapshot.Position);
        _unsynced.Enqueue((default, []));
        Raft.SnapshotInstalled(snapshot);
        Report($"{Node} installs a snapshot at {snapshot.Position.Index}/{snapshot.Position.Term}");
        return true;
    }

    private void Apply(IReadOnlyList<Entry> entries)
    {
        foreach (Entry entry in entries)
        {
            if (entry.Index != Applied.Index + 1)
            {
                throw new InvalidOperationException($"Node {Node} was handed entry {entry.Index} after entry {Applied.Index}.");
            }

            Applied = new LogPosition(entry.Index, entry.Term);
            Report($"{Node} applies {Describe.Entry(entry)}");
            OnApplied(entry);
            if (entry.Kind == EntryKind.Configuration)
            {
                Configuration = Raft.ApplyConfiguration(entry);
            }
        }

        if (entries.Count > 0)
        {
            Raft.Applied(entries[^1].Index);
        }
    }

    private void SendAll(IReadOnlyList<Message> messages)
    {
        foreach (Message message in messages)
        {
            Send(message);
        }
    }
}
