namespace Lattice.Core.Consensus;

/// <summary>
/// State shared by all roles of a replica: log, configurations, term, vote, election timer and role transitions. Owned by
/// <see cref="RaftNode"/>; not thread-safe.
/// </summary>
internal sealed class RaftCore
{
    private readonly HashSet<int> _down = [];
    private bool _isRemoved;

    public RaftCore(RaftOptions options, IRaftLogStorage storage, HardState hard, Configuration configuration, ulong applied)
    {
        RaftOptions.Validate(options);
        Options = options;
        Log = new RaftLog(storage, hard.Commit, applied);
        Configurations = new ConfigurationHistory(configuration);
        Configurations.Load(storage, applied);
        Term = Math.Max(hard.Term, Log.Last.Term);
        Monitor = new InvariantMonitor(options.Node, Term, applied);
        Vote = Term == hard.Term ? hard.Vote : 0;
        BootstrapPeersHash = options.BootstrapPeersHash;
        Nonce = (ulong)options.Random.NextInt64(1, long.MaxValue);
        Voting = new Voting(this);
        Recovery = new RecoveryRound(this);
        Search = new LeaderSearch(this);
        Role = new FollowerRole(this);
        ResetElectionTimer();
    }

    public RaftOptions Options { get; }

    public RaftLog Log { get; }

    public ConfigurationHistory Configurations { get; }

    public InvariantMonitor Monitor { get; }

    public Outbox Outbox { get; } = new();

    public Voting Voting { get; }

    public RecoveryRound Recovery { get; }

    public LeaderSearch Search { get; }

    public Role Role { get; private set; }

    public int Node => Options.Node;

    public ulong Incarnation => Options.Incarnation;

    public Configuration Configuration => Configurations.Effective;

    /// <inheritdoc cref="IRecoveryGate.HistoryId"/>
    public ulong HistoryId => Options.RecoveryGate.HistoryId;

    public ulong Term { get; private set; }

    /// <summary>Candidate that received this replica's vote in <see cref="Term"/>; 0: none.</summary>
    public int Vote { get; private set; }

    /// <summary>Known leader; 0: none.</summary>
    public int Leader { get; private set; }

    public long Ticks { get; private set; }

    /// <summary>Campaigns started.</summary>
    public long Campaigns { get; private set; }

    public long WonCampaigns { get; private set; }

    /// <summary>
    /// Ticks since the last leader contact, granted vote or campaign start. Negative after a heartbeat of a quiescent group,
    /// because the next one comes later.
    /// </summary>
    public int ElectionElapsed { get; set; }

    public int ElectionTimeout { get; set; }

    /// <summary>
    /// Hash of the set of bootstrap peers. Nodes with different sets must not bootstrap together: their majorities might not
    /// overlap.
    /// </summary>
    public ulong BootstrapPeersHash { get; }

    /// <summary>Random number drawn at each start. It tells replies to requests of an earlier start apart.</summary>
    public ulong Nonce { get; }

    /// <summary>Latest tick at which a voter was heard under an incarnation other than the configured one; negative: never.</summary>
    public long UnknownIncarnationTick { get; private set; } = -1;

    /// <summary>
    /// Whether a message of a cluster member has been received. This replica then bootstraps another cluster only if every
    /// bootstrap peer answers that it belongs to none: the former cluster is gone.
    /// </summary>
    public bool HeardOfCluster { get; set; }

    /// <summary>Whether this replica may bootstrap a cluster: it has bootstrap peers and belongs to no cluster.</summary>
    public bool CanBootstrap => Options.BootstrapPeers.Count > 0 && !BelongsToCluster;

    /// <summary>Whether this replica holds a log entry, committed or not, or a configuration.</summary>
    public bool BelongsToCluster => Log.LastIndex > 0 || !Configurations.Latest.IsEmpty;

    /// <summary>Whether this incarnation is a voter of the effective configuration.</summary>
    public bool IsAcceptedVoter => Configuration.IsVoter(Node) && Configuration.Accepts(Node, Incarnation);

    public bool CanCampaign =>
        !_isRemoved && (Search.MayBootstrapNow || (IsAcceptedVoter && !Configurations.HasCommittedPending(Log.Commit)));

    /// <summary>
    /// Whether a leader was heard so recently that this replica grants no vote. This keeps a replica that returns from a partition
    /// from disrupting the group (dissertation, 4.2.3), and the leader's lease relies on it. With lease reads, a restarted replica
    /// grants no vote at first, because it may have answered a heartbeat before the restart.
    /// </summary>
    public bool InLease =>
        Role is LeaderRole
        || (Leader != 0 && ElectionElapsed < Options.ElectionTicks)
        || (Options.LeaseReads && Ticks < Options.ElectionTicks);

    /// <summary>Role reported while this replica neither campaigns nor leads.</summary>
    public RaftRole PassiveKind => PassiveRole.Of(this, _isRemoved);

    public void Tick()
    {
        Ticks++;
        Role.Tick();
        Recovery.Tick();
    }

    /// <inheritdoc cref="RaftNode.SkipTicks"/>
    public void SkipTicks(long ticks, Func<int, int> silentTicksOf)
    {
        Ticks += ticks;
        Role.OnTicksSkipped(ticks, silentTicksOf);
    }

    public void ResetElectionTimer()
    {
        ElectionElapsed = 0;
        ElectionTimeout =
            Options.ElectionTicks + Options.Random.Next(Options.ElectionTicks + (Leader == 0 ? Options.ElectionBackoffTicks() : 0));
    }

    /// <summary>Adopts a term that is at least the current one. A higher term clears the vote.</summary>
    public void EnterTerm(ulong term)
    {
        Monitor.CheckTerm(term);
        if (term > Term)
        {
            Term = term;
            Vote = 0;
        }
    }

    public void VoteFor(int node)
    {
        Monitor.CheckVote(Vote, node);
        Vote = node;
    }

    public void BecomeFollower(ulong term, int leader)
    {
        EnterTerm(term);
        Switch(new FollowerRole(this), 0);
        ResetElectionTimer();
        if (leader != 0)
        {
            ObserveLeader(leader);
        }
    }

    /// <summary>Starts a campaign. A pre-vote changes neither term nor vote.</summary>
    public void BecomeCandidate(CampaignKind kind)
    {
        if (kind != CampaignKind.PreElection)
        {
            EnterTerm(Term + 1);
            VoteFor(Node);
        }

        if (kind != CampaignKind.Election)
        {
            // An election continues the campaign that its pre-vote started, so it is not counted again.
            Campaigns++;
        }

        var candidate = new CandidateRole(this, kind);
        Switch(candidate, 0);
        ResetElectionTimer();
        candidate.Begin();
    }

    public void BecomeRecoveryCandidate(ulong term, IReadOnlyCollection<int> participants, bool forced)
    {
        EnterTerm(term);
        VoteFor(Node);
        Campaigns++;
        var candidate = new RecoveryCandidateRole(this, participants, forced);
        Switch(candidate, 0);
        ResetElectionTimer();
        candidate.Begin();
    }

    /// <summary>Becomes the leader of the current term.</summary>
    /// <param name="first">Configuration that bootstraps or recovers the group; null for an ordinary election.</param>
    /// <param name="alone">Whether no other node voted. Then nothing proves yet that this replica's own vote is durable.</param>
    /// <param name="recoveredAtUs">
    /// Time of the recovery in microseconds since 1970. 0: no recovery, or a voter runs a version that cannot read it.
    /// </param>
    public void BecomeLeader(Configuration? first, bool alone, ulong recoveredAtUs = 0)
    {
        if (first is not null)
        {
            Monitor.ForgetReportedCommit();
        }

        Monitor.CheckElectionWon(Log.Last);
        WonCampaigns++;
        var leader = new LeaderRole(this, holdUntilPersisted: alone);
        Switch(leader, leader.IsEstablished ? Node : 0);
        Search.Ended();
        Recovery.Cancel();
        leader.Begin(first, recoveredAtUs);
    }

    /// <summary>Called once the vote that made this replica leader is durable.</summary>
    public void EstablishLeader() => SetLeader(Node);

    /// <summary>Called for each message of the current term's leader.</summary>
    public void ObserveLeader(int leader)
    {
        if (Role is not FollowerRole)
        {
            Switch(new FollowerRole(this), 0);
            ResetElectionTimer();
        }

        ElectionElapsed = 0;
        Search.Ended();
        _isRemoved = false;
        HeardOfCluster = true;
        Recovery.Cancel();
        if (Leader != leader)
        {
            Monitor.CheckNewLeader(leader, Log.Committed);
            SetLeader(leader);
            if (ElectionTimeout >= 2 * Options.ElectionTicks)
            {
                // The backoff must not delay the next failover.
                ResetElectionTimer();
            }
        }
    }

    /// <summary>Clears the leader, which is presumed down. This replica may then vote for another one.</summary>
    public void ForgetLeader() => SetLeader(0);

    /// <summary>Called when the leader reports that this node was removed.</summary>
    public void MarkRemoved()
    {
        _isRemoved = true;
        HeardOfCluster = true;
        if (Role is not FollowerRole)
        {
            BecomeFollower(Term, 0);
        }
    }

    /// <summary>Called when the transport reports that a node is down.</summary>
    public void MarkDown(int node) => _down.Add(node);

    /// <summary>Whether the transport reported the node as down and no message has arrived from it since.</summary>
    public bool IsDown(int node) => _down.Contains(node);

    /// <summary>Marks the sender as up, and records contact with a voter under another incarnation than the configured one.</summary>
    public void NoteSender(Message message)
    {
        _down.Remove(message.From);
        if (Configuration.IsVoter(message.From) && Configuration.IncarnationOf(message.From) != message.FromIncarnation)
        {
            UnknownIncarnationTick = Ticks;
        }
    }

    /// <summary>
    /// Advances the commit index if this log holds the entry that the sender knows to be committed. Candidates and voters exchange
    /// it. Otherwise a candidate could wait for votes of members that the group has removed without its knowledge.
    /// </summary>
    public void LearnCommit(Message told)
    {
        var position = new LogPosition(told.Commit, told.HintTerm);
        if (Configuration.Accepts(told.From, told.FromIncarnation))
        {
            Monitor.RecordReportedCommit(position, told.From);
        }

        LearnCommit(position);
    }

    private void LearnCommit(LogPosition position)
    {
        if (position.Index > Log.Commit && Log.Contains(position))
        {
            Log.CommitTo(position.Index);
        }
    }

    /// <summary>Appends an entry created by this leader.</summary>
    public Entry AppendOwn(EntryKind kind, ReadOnlyMemory<byte> data)
    {
        var entry = new Entry(Log.LastIndex + 1, Term, kind, data);
        Log.Append(entry);
        NoteConfiguration(entry);
        return entry;
    }

    /// <summary>Merges a leader's entries into the log, which must hold the entry before them.</summary>
    public void Merge(IReadOnlyList<Entry> entries, int leader)
    {
        int start = Log.FirstNew(entries);
        Log.Compare(entries, start, leader);
        if (start == entries.Count)
        {
            return;
        }

        ulong from = entries[start].Index;
        bool truncates = from <= Log.LastIndex;
        Log.Replace(entries, start, leader);
        if (truncates && Configurations.TruncatedFrom(from))
        {
            Role.OnConfiguration();
        }

        for (int i = start; i < entries.Count; i++)
        {
            NoteConfiguration(entries[i]);
        }
    }

    /// <summary>Called when the configuration of entry <paramref name="index"/> is applied.</summary>
    public void ApplyConfiguration(ulong index, Configuration configuration)
    {
        Configurations.Apply(index, configuration);
        Role.OnConfiguration();
    }

    /// <summary>Whether a snapshot would advance this replica. If not, the leader is told how far the logs agree.</summary>
    public bool WantsSnapshot(LogPosition position)
    {
        if (position.Index > Log.Commit && !Log.Contains(position))
        {
            return true;
        }

        // Everything in a snapshot is committed.
        LearnCommit(position);
        (Role as FollowerRole)?.AcknowledgeCommitted();
        return false;
    }

    /// <summary>Called when a snapshot is installed and the log restarts after it.</summary>
    public void InstallSnapshot(SnapshotMetadata snapshot)
    {
        Log.Restore(snapshot.Position);
        Monitor.Installed(snapshot.Position);
        Configurations.Restore(snapshot.Configuration);
        Role.OnConfiguration();
        (Role as FollowerRole)?.AcknowledgeCommitted();
    }

    private void NoteConfiguration(Entry entry)
    {
        if (entry.Kind == EntryKind.Configuration && Configurations.Appended(entry))
        {
            // Only a configuration that bootstraps or recovers the group takes effect when appended.
            Monitor.ForgetReportedCommit();
            Role.OnConfiguration();
        }
    }

    private void Switch(Role role, int leader)
    {
        Role before = Role;
        Role = role;
        SetLeader(leader);
        before.Leave();
    }

    private void SetLeader(int leader)
    {
        if (Leader != leader)
        {
            Leader = leader;
            if (Role is FollowerRole follower)
            {
                follower.OnLeaderChanged();
            }
        }
    }
}
