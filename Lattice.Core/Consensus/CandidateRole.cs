namespace Lattice.Core.Consensus;

internal enum CampaignKind
{
    /// <summary>
    /// Pre-vote: asks without entering a new term, so that a replica that cannot win does not disrupt the group (dissertation,
    /// 9.6).
    /// </summary>
    PreElection,

    /// <summary>Requests votes.</summary>
    Election,

    /// <summary>Requests votes after a leadership transfer. Voters ignore the leader's lease.</summary>
    Transfer,
}

/// <summary>
/// Campaigns among the voters of the effective configuration or, before the cluster is bootstrapped, among the bootstrap peers.
/// Only replies of configured incarnations count; in a bootstrap, only replies of nodes that belong to no cluster.
/// </summary>
internal sealed class CandidateRole : Role
{
    private readonly CampaignKind _kind;
    private readonly bool _isBootstrap;
    private readonly Configuration _configuration;
    private readonly QuorumTracker _quorum;
    private readonly SortedDictionary<int, (ulong Incarnation, bool Granted)> _answers = [];
    private readonly Func<int, bool?> _voteOf;
    private bool _heardOfCluster;
    private int _retryAt = int.MaxValue;

    public CandidateRole(RaftCore core, CampaignKind kind)
        : base(core)
    {
        _kind = kind;
        _isBootstrap = core.CanBootstrap;
        _heardOfCluster = core.HeardOfCluster;
        _configuration = core.Configuration;
        _quorum = _isBootstrap ? new QuorumTracker(core.Options.BootstrapPeers, []) : QuorumTracker.Of(_configuration);
        _voteOf = node => _answers.TryGetValue(node, out (ulong Incarnation, bool Granted) answer) ? answer.Granted : null;
    }

    public override RaftRole Kind => _kind == CampaignKind.PreElection ? RaftRole.PreCandidate : RaftRole.Candidate;

    public void Begin()
    {
        _answers[Core.Node] = (Core.Incarnation, true);
        if (!Decide())
        {
            Ask();
        }
    }

    public override void Tick()
    {
        if (++Core.ElectionElapsed >= _retryAt && Core.CanCampaign)
        {
            Core.BecomeCandidate(CampaignKind.PreElection);
            return;
        }

        if (Core.ElectionElapsed < Core.ElectionTimeout)
        {
            // Requests get lost, and voters that still trusted the old leader did not reply: ask again before the timeout.
            if (Core.ElectionElapsed % Math.Max(1, Core.Options.ElectionTicks / 3) == 0)
            {
                Ask();
            }

            return;
        }

        if (
            _kind == CampaignKind.PreElection
            && _isBootstrap
            && !_heardOfCluster
            && Core.Search.MayBootstrapWithoutAll
            && _quorum.Count(_voteOf) == VoteResult.Won
        )
        {
            // The operator has given up the silent peers. A majority has answered, and none of them knows of a cluster.
            Core.BecomeCandidate(CampaignKind.Election);
            return;
        }

        Core.Search.OnElectionTimeout();
    }

    public override void Step(Message message)
    {
        MessageKind expected = _kind == CampaignKind.PreElection ? MessageKind.PreVoteReply : MessageKind.VoteReply;
        if (message.Kind != expected || message.Context != Core.Incarnation)
        {
            return;
        }

        if (_isBootstrap && !message.IsBootstrap)
        {
            // A cluster exists already: this node was wiped or started late. Bootstrapping a second one would cause a split brain.
            Core.HeardOfCluster = true;
            Core.BecomeFollower(Core.Term, 0);
            Core.Search.AskToJoin();
            return;
        }

        if (!_isBootstrap)
        {
            Core.LearnCommit(message);
            if (!_configuration.Accepts(message.From, message.FromIncarnation))
            {
                return;
            }
        }

        _heardOfCluster |= message.HintIndex == Voting.HeardOfCluster;

        _answers[message.From] = (message.FromIncarnation, !message.Reject);
        if (!Decide() && message.Reject && _kind != CampaignKind.PreElection && !_isBootstrap)
        {
            ScheduleRetry();
        }
    }

    public override void OnConfiguration()
    {
        // The votes were requested under a configuration that is no longer in effect. The next campaign uses the new one.
        Core.BecomeFollower(Core.Term, 0);
    }

    private bool Decide()
    {
        switch (_quorum.Count(_voteOf))
        {
            case VoteResult.Lost when _kind == CampaignKind.PreElection || _isBootstrap:
                Core.BecomeFollower(Core.Term, 0);
                return true;
            case VoteResult.Won when _isBootstrap && !AllAnswered && (_heardOfCluster || _kind == CampaignKind.PreElection):
                // A silent peer may belong to a cluster. Only an operator ends the wait for it, and only if no cluster is known.
                return false;
            case VoteResult.Won when _kind == CampaignKind.PreElection:
                Core.BecomeCandidate(CampaignKind.Election);
                return true;
            case VoteResult.Won:
                Core.BecomeLeader(_isBootstrap ? BootstrapConfiguration() : null, alone: _answers.Count == 1);
                return true;
            default:
                return false;
        }
    }

    /// <summary>
    /// Shortens the wait for the next campaign after a voter has voted for another candidate. If that candidate wins, its first
    /// message arrives within a round trip. After a split vote no candidate wins, and the full election timeout would be wasted.
    /// </summary>
    private void ScheduleRetry() =>
        _retryAt = Math.Min(
            _retryAt,
            Core.ElectionElapsed + ElectionTurns.AfterSharedVotes(Core.Term, _quorum.Everyone, Core.Node, Core.Options.ElectionTicks)
        );

    private bool AllAnswered => _answers.Count >= Core.Options.BootstrapPeers.Count;

    private Configuration BootstrapConfiguration() =>
        new()
        {
            ClusterId = Core.Options.BootstrapClusterId,
            Voters = [.. Core.Options.BootstrapPeers],
            Incarnations = Configuration.Empty.Incarnations.AddRange(
                Core.Options.BootstrapPeers.Select(node =>
                    KeyValuePair.Create(
                        node,
                        _answers.TryGetValue(node, out (ulong Incarnation, bool Granted) answer) && answer.Granted ? answer.Incarnation : 0
                    )
                )
            ),
        };

    private void Ask()
    {
        LogPosition last = Core.Log.Last;
        LogPosition committed = Core.Log.Committed;
        foreach (int node in _quorum.Everyone)
        {
            if (_answers.ContainsKey(node))
            {
                continue;
            }

            var request = new Message(_kind == CampaignKind.PreElection ? MessageKind.PreVote : MessageKind.Vote, Core, node)
            {
                Term = _kind == CampaignKind.PreElection ? Core.Term + 1 : Core.Term,
                Index = last.Index,
                LogTerm = last.Term,
                IsBootstrap = _isBootstrap,
                Transfer = _kind == CampaignKind.Transfer,
                HintIndex = _isBootstrap ? 0 : _configuration.IncarnationOf(node),
                Commit = _isBootstrap ? 0 : committed.Index,
                HintTerm = _isBootstrap ? Core.BootstrapPeersHash : committed.Term,
            };
            if (_kind == CampaignKind.PreElection)
            {
                Core.Outbox.Send(request);
            }
            else
            {
                // Sent once the candidate's own vote is durable. A crash could otherwise erase that vote, the node could vote for
                // another candidate, and the term could have two leaders.
                Core.Outbox.SendAfterPersist(request);
            }
        }
    }
}
