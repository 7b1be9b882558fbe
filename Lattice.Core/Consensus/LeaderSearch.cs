namespace Lattice.Core.Consensus;

/// <summary>
/// Reacts to election timeouts without a leader. The replica campaigns if it may, and asks to join if its incarnation is not
/// accepted. It considers a recovery if neither has helped.
/// </summary>
internal sealed class LeaderSearch(RaftCore core)
{
    // Without a leader, a voter also asks to join once in this many election timeouts. After as many, it considers a recovery.
    private const int JoinAfterTimeouts = 3;

    // A removed replica asks to join once in this many election timeouts.
    private const int RemovedJoinInterval = 10;

    // A bootstrap peer that knows of a cluster checks once in this many election timeouts whether that cluster is gone. Until
    // then it waits to join.
    private const int BootstrapRetryInterval = 5;

    // Election timeouts for which an operator's permission to bootstrap lasts. It was given for the peers that were silent then.
    private const int PermissionTimeouts = 10;

    // Tick until which the bootstrap may leave out silent peers.
    private long _permittedUntil = -1;

    // Consecutive election timeouts without a leader.
    private int _timeouts;

    /// <summary>
    /// Whether an operator has permitted a bootstrap without the silent peers. Waiting never does: such a peer may belong to a cluster,
    /// and hold data that the others have lost.
    /// </summary>
    public bool MayBootstrapWithoutAll => core.Ticks < _permittedUntil;

    /// <summary>Whether this replica may start a bootstrap now.</summary>
    public bool MayBootstrapNow => core.CanBootstrap && (!core.HeardOfCluster || _timeouts % BootstrapRetryInterval == 0);

    /// <summary>Lets a majority of the peers bootstrap the cluster, unless one of them knows of a cluster.</summary>
    public void PermitBootstrapWithoutAll() => _permittedUntil = core.Ticks + (PermissionTimeouts * core.Options.ElectionTicks);

    /// <summary>Called when there is a leader.</summary>
    public void Ended() => _timeouts = 0;

    /// <summary>Called when an election timeout ends without a leader.</summary>
    public void OnElectionTimeout()
    {
        _timeouts++;
        core.ForgetLeader();
        RaftRole passive = core.PassiveKind;
        if (passive == RaftRole.Removed)
        {
            core.ResetElectionTimer();
            AskToJoin(every: RemovedJoinInterval);
            return;
        }

        AskToJoin(every: passive == RaftRole.Recovering ? 1 : JoinAfterTimeouts);
        if (core.CanCampaign)
        {
            core.BecomeCandidate(CampaignKind.PreElection);
        }
        else
        {
            core.ResetElectionTimer();
            if (core.Role is not FollowerRole)
            {
                core.BecomeFollower(core.Term, 0);
            }
        }

        if (_timeouts >= JoinAfterTimeouts && core.Role is not LeaderRole)
        {
            core.Recovery.OnLeaderlessTimeout();
        }
    }

    /// <summary>Asks the leader to accept this incarnation; if the leader is unknown, asks all known nodes.</summary>
    public void AskToJoin(int every = 1)
    {
        if ((core.CanBootstrap && !core.HeardOfCluster) || _timeouts % every != 0)
        {
            return;
        }

        if (core.Leader != 0)
        {
            Ask(core.Leader);
            return;
        }

        foreach (int node in KnownNodes())
        {
            Ask(node);
        }
    }

    /// <summary>All other nodes that may belong to the group.</summary>
    public SortedSet<int> KnownNodes()
    {
        Configuration latest = core.Configurations.Latest;
        var nodes = new SortedSet<int>(core.Options.Peers);
        nodes.UnionWith(core.Options.BootstrapPeers);
        nodes.UnionWith(core.Options.ClusterNodes() ?? []);
        nodes.UnionWith(latest.Voters);
        nodes.UnionWith(latest.OutgoingVoters);
        nodes.Remove(core.Node);
        return nodes;
    }

    private void Ask(int node) => core.Outbox.Send(new Message(MessageKind.Join, core, node) { Index = core.Log.LastIndex });
}
