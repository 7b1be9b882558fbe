namespace Lattice.Core.Consensus;

/// <summary>
/// Raft state machine of one replica. It does no I/O and reads no clock. Messages, ticks, proposals and reports of the caller
/// change its memory, and <see cref="TakeReady"/> returns the work to do. Not thread-safe: one loop owns it. The replica must stop
/// after an <see cref="InvariantViolationException"/>.
/// </summary>
/// <remarks>Implements Ongaro's dissertation, "Consensus: Bridging Theory and Practice" (2014). Comments cite its sections.</remarks>
internal sealed class RaftNode
{
    private readonly RaftCore _core;
    private readonly MessageGate _gate;
    private HardState _saved;

    /// <param name="options">Settings of this replica.</param>
    /// <param name="log">Log of the replica; all of it must be durable.</param>
    /// <param name="hard">Hard state saved last.</param>
    /// <param name="configuration">Members as of entry <paramref name="applied"/>.</param>
    /// <param name="applied">Last entry contained in the state.</param>
    public RaftNode(RaftOptions options, IRaftLogStorage log, HardState hard, Configuration configuration, ulong applied)
    {
        _core = new RaftCore(options, log, hard, configuration, applied);
        _gate = new MessageGate(_core);
        _saved = hard;
    }

    public int Node => _core.Node;

    public RaftRole Role => _core.Role.Kind;

    /// <summary>Known leader; 0: none.</summary>
    public int Leader => _core.Leader;

    public ulong Term => _core.Term;

    /// <summary>Candidate that received this replica's vote in <see cref="Term"/>; 0: none.</summary>
    public int Vote => _core.Vote;

    /// <summary>Highest index known to be committed.</summary>
    public ulong Commit => _core.Log.Commit;

    /// <summary>Last index reported as applied.</summary>
    public ulong AppliedIndex => _core.Log.Applied;

    /// <summary>Last index that is durable on this replica.</summary>
    public ulong PersistedIndex => _core.Log.Persisted;

    /// <summary>Last index of the log, durable or not.</summary>
    public ulong LastIndex => _core.Log.LastIndex;

    /// <summary>Last entry of the log, durable or not.</summary>
    public LogPosition LastPosition => _core.Log.Last;

    /// <summary>Configuration in effect.</summary>
    public Configuration Configuration => _core.Configuration;

    /// <summary>Target of the leadership transfer in progress; 0: none.</summary>
    public int TransferTarget => _core.Role is LeaderRole leader ? leader.Transfer.Target : 0;

    /// <summary>Replication progress of the other members; empty unless this replica leads.</summary>
    public IReadOnlyList<PeerProgress> Progress => _core.Role is LeaderRole leader ? leader.Replicator.Describe() : [];

    /// <summary>Campaigns started by this replica.</summary>
    public long Campaigns => _core.Campaigns;

    /// <summary>Campaigns that ended without a win.</summary>
    public long FailedCampaigns => _core.Campaigns - _core.WonCampaigns - (_core.Role is CandidateRole or RecoveryCandidateRole ? 1 : 0);

    /// <summary>Answers of the other nodes to the recovery that this replica considers; empty if there is none.</summary>
    public IReadOnlyList<RecoveryAnswer> RecoveryAnswers => _core.Recovery.Answers;

    /// <summary>
    /// Whether no node objects to a recovery led by this replica, but a majority of the voters has an empty log, or a voter says that it
    /// was removed. They may have acknowledged entries that are now lost, so the operator has to decide on <see cref="ForceRecovery"/>.
    /// </summary>
    public bool RecoveryNeedsDecision => _core.Recovery.NeedsDecision;

    /// <summary>
    /// Whether the group is quiescent. The caller may then deliver up to <see cref="RaftOptions.QuiescentTicks"/> ticks at once.
    /// </summary>
    public bool IsQuiescent => _core.Role.IsQuiescent;

    /// <summary>
    /// Whether the group no longer relies on this replica's log: it has committed an entry without this member, and the log has nothing
    /// later. The role does not show that, because a restarted replica applies earlier configurations again.
    /// </summary>
    public bool IsObsolete => _gate.RemovedAt.Index > 0 && _gate.RemovedAt.IsAtLeast(_core.Log.Last);

    /// <summary>Whether <see cref="TakeReady"/> would return any work.</summary>
    public bool HasReady => _core.Log.HasUnsaved || _core.Log.HasCommitted || !_core.Outbox.IsEmpty || _core.Role.HasWork || Hard != _saved;

    /// <summary>Checks the invariants of this replica. Only for the loop that owns it.</summary>
    internal InvariantMonitor Monitor => _core.Monitor;

    /// <summary>Whether the caller may stop the ticks, if it watches the peers itself. See <see cref="SkipTicks"/>.</summary>
    internal bool CanHibernate => _core.Role.CanHibernate;

    private HardState Hard => new(_core.Term, _core.Vote, _core.Log.Commit);

    /// <summary>
    /// Returns all pending work, which the caller must carry out. It must hand <see cref="Ready.Entries"/> and
    /// <see cref="Ready.HardState"/> to storage, in one atomic append, before it calls any other member.
    /// </summary>
    public Ready TakeReady()
    {
        _core.Role.Flush();
        _core.Monitor.Observe(_core.Term, _core.Log.Commit, _core.Log.Applied);
        IReadOnlyList<Entry> committed = _core.Log.TakeCommitted(_core.Options.MaxCommittedBytes);
        if (_core.Role is LeaderRole leader)
        {
            leader.Proposals.OnHandedOut(committed);
        }

        HardState hard = Hard;
        IReadOnlyList<Entry> entries = _core.Log.TakeUnsaved();
        var ready = new Ready
        {
            HardState = hard == _saved ? null : hard,
            MustSync = entries.Count > 0 || hard.Term != _saved.Term || hard.Vote != _saved.Vote,
            Entries = entries,
            Messages = _core.Outbox.TakeMessages(),
            MessagesAfterPersist = _core.Outbox.TakeAfterPersist(),
            Committed = committed,
            Reads = _core.Outbox.TakeReads(),
            JoinRequests = _core.Outbox.TakeJoins(),
        };
        _saved = hard;
        return ready;
    }

    /// <summary>Advances the logical clock by one tick.</summary>
    public void Tick() => _core.Tick();

    /// <summary>Advances the clock of a hibernating replica. Timeouts continue from the last contacts. A lease is never extended.</summary>
    /// <param name="ticks">Ticks that were not delivered.</param>
    /// <param name="silentTicksOf">Returns the ticks since the last contact with a node.</param>
    internal void SkipTicks(long ticks, Func<int, int> silentTicksOf) => _core.SkipTicks(ticks, silentTicksOf);

    /// <summary>Sends a message that ends the hibernation of the leader, or of the followers.</summary>
    internal void WakePeers() => _core.Role.WakePeers();

    /// <summary>Processes a message of another replica. Snapshot chunks are handled by the caller.</summary>
    /// <exception cref="InvariantViolationException">The message proves that the group's history has forked.</exception>
    public void Step(Message message)
    {
        ArgumentNullException.ThrowIfNull(message);
        _gate.Step(message);
    }

    /// <param name="data">Payload; must not be modified afterwards.</param>
    /// <param name="position">Position in the log, if accepted.</param>
    public ProposalStatus Propose(ReadOnlyMemory<byte> data, out LogPosition position)
    {
        position = default;
        return _core.Role is LeaderRole { IsEstablished: true } leader
            ? leader.Proposals.Propose(data, out position)
            : ProposalStatus.NotLeader;
    }

    /// <summary>Proposes a membership change.</summary>
    /// <param name="change">The change.</param>
    /// <param name="position">Position in the log, if accepted.</param>
    public ProposalStatus ProposeConfiguration(ConfigurationChange change, out LogPosition position)
    {
        ArgumentNullException.ThrowIfNull(change);
        position = default;
        return _core.Role is LeaderRole { IsEstablished: true } leader
            ? leader.Proposals.Propose(change, out position)
            : ProposalStatus.NotLeader;
    }

    /// <summary>Requests a read index. The result always arrives in <see cref="Ready.Reads"/>, also if the read is rejected.</summary>
    /// <param name="context">Number returned with the result; unique among pending reads.</param>
    public void ReadIndex(ulong context) => _core.Role.ReadIndex(context);

    /// <summary>Starts a leadership transfer to a voter; see <see cref="TransferTarget"/>. Ignored unless this replica leads.</summary>
    public void TransferLeadership(int node)
    {
        if (_core.Role is LeaderRole leader)
        {
            leader.Transfer.Begin(node);
        }
    }

    /// <summary>Asks the leader to accept this replica. The leader tells a removed one that it was removed.</summary>
    public void AskToJoin() => _core.Search.AskToJoin();

    /// <summary>Starts a campaign if this replica is allowed to.</summary>
    public void Campaign()
    {
        // With lease reads, this replica's own promise to the leader counts as much as those of the others.
        if (_core.Role is not LeaderRole && _core.CanCampaign && !(_core.Options.LeaseReads && _core.InLease))
        {
            _core.BecomeCandidate(CampaignKind.PreElection);
        }
    }

    /// <summary>Reports that the log is durable up to an entry handed to storage. Ignored if that entry has been replaced since.</summary>
    public void Persisted(LogPosition upTo)
    {
        if (_core.Log.Persist(upTo))
        {
            _core.Role.OnPersisted();
        }
    }

    /// <summary>Reports that the state contains every entry up to an index that was returned for applying.</summary>
    public void Applied(ulong index) => _core.Log.ApplyTo(index);

    /// <summary>Puts a configuration entry into effect. Called when the caller applies the entry, before <see cref="Applied"/>.</summary>
    /// <returns>The configuration, to be stored with the state.</returns>
    public Configuration ApplyConfiguration(Entry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        Configuration configuration = ConfigurationCodec.Decode(entry.Data.Span);
        _core.ApplyConfiguration(entry.Index, configuration);
        return configuration;
    }

    /// <summary>
    /// Whether a snapshot of the current leader that ends at <paramref name="position"/> would advance this replica. If the log
    /// already holds that entry, it must be kept, because later entries may have been acknowledged. The leader is then told how far
    /// the logs agree. The caller asks before it installs anything, and drops the stream on false.
    /// </summary>
    public bool WantsSnapshot(LogPosition position) => _core.WantsSnapshot(position);

    /// <summary>Reports that a streamed snapshot is installed and the log restarts after it.</summary>
    /// <exception cref="InvariantViolationException">The snapshot ends before the commit index of this replica.</exception>
    public void SnapshotInstalled(SnapshotMetadata snapshot)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        _core.InstallSnapshot(snapshot);
    }

    /// <summary>Reports the end of a snapshot stream to a member.</summary>
    public void ReportSnapshot(int node, bool success)
    {
        if (_core.Role is LeaderRole leader)
        {
            leader.Replicator.Find(node)?.SnapshotEnded(success);
        }
    }

    /// <summary>Reports that messages to a node may have been lost. The leader sends it no more entries until it is heard again.</summary>
    public void ReportUnreachable(int node)
    {
        if (_core.Role is LeaderRole leader)
        {
            leader.Replicator.Find(node)?.Pause();
        }
    }

    /// <summary>
    /// Reports that the transport considers a node down. If it was the leader, this replica campaigns early. The voters take turns,
    /// so that they do not all campaign at once. With lease reads the replica waits, because the leader may still serve reads from
    /// its lease.
    /// </summary>
    public void ReportPeerDown(int node)
    {
        _core.MarkDown(node);
        (_core.Role as LeaderRole)?.OnPeerDown(node);
        if (_core.Leader == node && _core.Role is FollowerRole && !_core.Options.LeaseReads)
        {
            _core.ForgetLeader();
            _core.ElectionElapsed = 0;
            _core.ElectionTimeout = Math.Min(
                _core.ElectionTimeout,
                ElectionTurns.AfterLossOf(node, _core.Configuration.Voters, _core.Node, _core.Options.ElectionTicks)
            );
        }
    }

    /// <summary>
    /// Recovers the group by decision of the operator, with this replica and the nodes that answer within an election timeout.
    /// Entries held only by silent nodes are lost. Does nothing if there is a leader or if a node with a more advanced log answers.
    /// See <see cref="RecoveryAnswers"/>. Before the bootstrap, it lets a majority of the peers begin without the silent ones.
    /// </summary>
    public void ForceRecovery()
    {
        if (_core.CanBootstrap)
        {
            _core.Search.PermitBootstrapWithoutAll();
        }

        _core.Recovery.Force();
    }
}
