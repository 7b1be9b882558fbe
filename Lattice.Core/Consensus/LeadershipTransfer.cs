namespace Lattice.Core.Consensus;

/// <summary>
/// Transfers leadership to a voter that holds the whole log (dissertation, 3.10). Proposals are rejected meanwhile, so that the
/// target can catch up. The leader cancels the transfer after an election timeout.
/// </summary>
internal sealed class LeadershipTransfer(RaftCore core, Replicator replicator, LeaderReads reads)
{
    private int _elapsed;
    private bool _told;

    /// <summary>Target of the transfer; 0: none.</summary>
    public int Target { get; private set; }

    public void Begin(int node)
    {
        Configuration configuration = core.Configuration;
        if (node == core.Node || node == Target || !configuration.Voters.Contains(node) || configuration.IncarnationOf(node) == 0)
        {
            return;
        }

        Target = node;
        _elapsed = 0;
        _told = false;
        Advance();
    }

    public void Tick()
    {
        if (Target != 0 && ++_elapsed >= core.Options.ElectionTicks)
        {
            Target = 0;
        }
    }

    /// <summary>Cancels the transfer if its target is down.</summary>
    public void Lost(int node)
    {
        if (node == Target)
        {
            Target = 0;
        }
    }

    /// <summary>Tells the target to campaign once it holds the whole log.</summary>
    public void Advance()
    {
        if (Target == 0 || _told)
        {
            return;
        }

        Progress? target = replicator.Find(Target);
        if (target is null)
        {
            Target = 0;
        }
        else if (target.Match == core.Log.LastIndex)
        {
            _told = true;
            Tell(target);
        }
        else
        {
            replicator.Touch();
        }
    }

    /// <summary>Tells a member to campaign at once.</summary>
    public void Tell(Progress member)
    {
        reads.DisableLease();
        core.Outbox.Send(new Message(MessageKind.TimeoutNow, core, member.Member.Node) { Term = core.Term });
    }
}
