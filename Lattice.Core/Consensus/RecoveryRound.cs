namespace Lattice.Core.Consensus;

/// <summary>Answer of a node to a proposed recovery.</summary>
internal enum RecoveryAnswerKind : byte
{
    /// <summary>No answer yet.</summary>
    Silent = 0,

    /// <summary>Agrees to the recovery.</summary>
    Agrees = 1,

    /// <summary>Leads or follows a leader: no recovery is needed.</summary>
    HasLeader = 2,

    /// <summary>Has a more advanced log: it should lead.</summary>
    MoreAdvanced = 3,

    /// <summary>Was removed from the group.</summary>
    Removed = 4,

    /// <summary>Has voted for another node in that term.</summary>
    Voted = 5,
}

/// <summary>Answer of one node to a proposed recovery, for <c>status</c>.</summary>
/// <param name="Node">Node id.</param>
/// <param name="Incarnation">Incarnation that answered; 0: no answer yet.</param>
/// <param name="Kind">The answer.</param>
/// <param name="Last">Last entry of the node's log.</param>
/// <param name="Quorum">Votes that the node needs in an election; 0 unless it is a voter that has kept its data.</param>
internal readonly record struct RecoveryAnswer(int Node, ulong Incarnation, RecoveryAnswerKind Kind, LogPosition Last, int Quorum = 0);

/// <summary>
/// Determines whether a group without a leader can be recovered. After a complete loss the members run under new incarnations, so
/// no configured majority exists. If every voter and every peer in the configuration file agrees, the most advanced log wins. No
/// entry that any of them still holds is lost then.
/// </summary>
/// <remarks>
/// A silent node may hold more entries, and a majority with empty logs may have acknowledged more. Both block the recovery until
/// the operator forces it. The round itself changes no state; the votes follow in <see cref="RecoveryCandidateRole"/>.
/// </remarks>
internal sealed class RecoveryRound(RaftCore core)
{
    // Election timeouts after which an observation is too old to rely on.
    private const int RecentTimeouts = 8;

    private readonly SortedDictionary<int, RecoveryAnswer> _answers = [];
    private readonly Dictionary<int, ulong> _terms = [];

    // Removed peers that have not answered this round, or have more entries. They may have been added again after this log ends.
    private readonly HashSet<int> _awaited = [];
    private long _agreedTick = -1;
    private ulong _round = core.Nonce;
    private bool _asking;
    private bool _forced;
    private bool _waitsForHistory;
    private ulong _askedInHistory;
    private int _windowTicks;
    private long _soughtTick = -1;

    /// <summary>
    /// Whether no node objected in the latest round, but a majority of the voters has an empty log, a voter says that it was removed, or
    /// an intact majority elects no leader. The operator has to decide whether to continue with the remaining data.
    /// </summary>
    public bool NeedsDecision { get; private set; }

    /// <summary>Answers of the latest round; empty if no recovery is considered.</summary>
    public IReadOnlyList<RecoveryAnswer> Answers => [.. _answers.Values];

    /// <summary>Called at an election timeout after several without a leader.</summary>
    public void OnLeaderlessTimeout()
    {
        // If the voters are intact, an election suffices. Otherwise even a learner may have the most advanced log.
        bool needed = core.PassiveKind == RaftRole.Recovering || IsRecent(core.UnknownIncarnationTick) || IsRecent(_soughtTick);
        if (_forced || (needed && core.Configurations.Latest.IsMember(core.Node)))
        {
            Ask();
        }
    }

    /// <summary>Called when another node considers a recovery but this log is more advanced, so that this node has to lead it.</summary>
    public void Seek() => _soughtTick = core.Ticks;

    /// <summary>Recovers the group by decision of the operator, with the nodes that answer within an election timeout.</summary>
    public void Force()
    {
        if (core.Role is LeaderRole || core.Configurations.Latest.IsEmpty)
        {
            return;
        }

        _forced = true;
        Ask();
    }

    public void Tick()
    {
        if (_waitsForHistory && _askedInHistory != core.HistoryId)
        {
            Ask();
        }

        if (!_forced || !_asking || --_windowTicks > 0)
        {
            return;
        }

        _asking = false;
        foreach (RecoveryAnswer answer in _answers.Values)
        {
            if (answer.Kind is RecoveryAnswerKind.HasLeader or RecoveryAnswerKind.MoreAdvanced)
            {
                // There is a leader, or a reachable node has a more advanced log. Forcing the recovery here would lose entries needlessly.
                _forced = false;
                return;
            }
        }

        Campaign();
    }

    public void OnAnswer(Message message)
    {
        if (!_asking || message.Context != _round)
        {
            return;
        }

        if (_answers.ContainsKey(message.From))
        {
            var last = new LogPosition(message.Index, message.LogTerm);
            var kind = (RecoveryAnswerKind)message.HintIndex;
            _answers[message.From] = new RecoveryAnswer(message.From, message.FromIncarnation, kind, last, (int)message.Commit);
            _terms[message.From] = message.HintTerm;
        }
        else if ((RecoveryAnswerKind)message.HintIndex == RecoveryAnswerKind.MoreAdvanced)
        {
            _agreedTick = -1;
        }
        else
        {
            _awaited.Remove(message.From);
        }

        if (!_forced)
        {
            CampaignIfAllAgree();
        }
    }

    /// <summary>Called when there is a leader.</summary>
    public void Cancel()
    {
        _asking = false;
        _forced = false;
        _waitsForHistory = false;
        _agreedTick = -1;
        NeedsDecision = false;
        _answers.Clear();
        _terms.Clear();
    }

    private bool IsRecent(long tick) => tick >= 0 && core.Ticks - tick <= RecentTimeouts * core.Options.ElectionTicks;

    private void Ask()
    {
        if (core.PassiveKind == RaftRole.Removed)
        {
            return;
        }

        _agreedTick = AllAgree() ? _agreedTick : -1;
        _asking = true;
        (_waitsForHistory, _askedInHistory) = (false, core.HistoryId);
        NeedsDecision = false;
        _windowTicks = core.Options.ElectionTicks;
        _round++;
        _answers.Clear();
        _terms.Clear();
        _awaited.Clear();
        LogPosition last = core.Log.Last;
        foreach (int node in core.Search.KnownNodes())
        {
            if (MayHoldEntries(node))
            {
                _answers[node] = new RecoveryAnswer(node, 0, RecoveryAnswerKind.Silent, default);
            }
            else
            {
                _awaited.Add(node);
            }

            core.Outbox.Send(
                new Message(MessageKind.RecoveryVote, core, node)
                {
                    Index = last.Index,
                    LogTerm = last.Term,
                    Context = _round,
                }
            );
        }

        if (!_forced)
        {
            CampaignIfAllAgree();
        }
    }

    // A group that moves may have returned to a node that this replica knows as removed.
    private bool MayHoldEntries(int node) =>
        core.Options.ClusterNodes() is { } nodes
            ? nodes.Contains(node) || core.Configurations.Latest.IsMember(node)
            : !core.Configurations.Latest.Removed.Contains(node);

    private void CampaignIfAllAgree()
    {
        if (!AllAgree())
        {
            return;
        }

        // Every group has to continue from the same backup. But most removed peers are gone, so the wait for them ends.
        _agreedTick = _agreedTick < 0 ? core.Ticks : _agreedTick;
        if ((_awaited.Count > 0 || OthersCanElect()) && IsRecent(_agreedTick))
        {
            return;
        }

        // A removed node does not vote. If it is a voter here, its data is from before it was added again.
        NeedsDecision =
            HasLostAMajority()
            || OthersCanElect()
            || _answers.Values.Any(answer => answer.Kind == RecoveryAnswerKind.Removed && core.Configurations.Latest.IsVoter(answer.Node));
        if (!NeedsDecision)
        {
            Campaign();
        }
    }

    private bool AllAgree() => _answers.Values.All(answer => answer.Kind is RecoveryAnswerKind.Agrees or RecoveryAnswerKind.Removed);

    /// <summary>
    /// Whether this replica was restored, and others are an intact majority. The backup may be of an abandoned history, and look more
    /// advanced than their data. They have to elect their own leader.
    /// </summary>
    private bool OthersCanElect()
    {
        int[] quorums = [.. _answers.Values.Select(answer => answer.Quorum).Where(quorum => quorum > 0)];
        return core.PassiveKind == RaftRole.Recovering && quorums.Any(quorum => quorum <= quorums.Length);
    }

    /// <summary>
    /// Whether a majority of the voters has an empty log. These voters may have acknowledged entries that no other node holds. The
    /// latest configuration is checked, too, because it may be in effect on other replicas.
    /// </summary>
    private bool HasLostAMajority() => HasLostAMajority(core.Configuration) || HasLostAMajority(core.Configurations.Latest);

    private bool HasLostAMajority(Configuration configuration) =>
        QuorumTracker.Of(configuration).Count(node => _answers.TryGetValue(node, out RecoveryAnswer answer) && answer.Last.Index == 0)
        == VoteResult.Won;

    /// <summary>Answers from an earlier history do not count: their senders may have received entries since.</summary>
    private bool IsPermitted()
    {
        var request = new RecoveryRequest(new Member(core.Node, core.Incarnation), core.Log.Last, core.Configurations.Latest, Answers);
        return _askedInHistory == core.HistoryId && core.Options.RecoveryGate.Permits(core.Options.Group, request);
    }

    private void Campaign()
    {
        _asking = false;
        _waitsForHistory = !IsPermitted();
        if (_waitsForHistory)
        {
            return;
        }

        ulong term = core.Term;
        foreach (ulong other in _terms.Values)
        {
            term = Math.Max(term, other);
        }

        Configuration latest = core.Configurations.Latest;
        var participants = new SortedSet<int>();
        foreach (RecoveryAnswer answer in _answers.Values)
        {
            if (answer.Kind == RecoveryAnswerKind.Agrees && latest.IsVoter(answer.Node))
            {
                participants.Add(answer.Node);
            }
        }

        core.BecomeRecoveryCandidate(term + 1, participants, _forced);
    }
}
