namespace Lattice.Core.Consensus;

/// <summary>Behavior of a replica in one role. Each transition creates a new object, so that no state leaks into another term.</summary>
internal abstract class Role(RaftCore core)
{
    public abstract RaftRole Kind { get; }

    /// <summary>Whether <see cref="Flush"/> has something to send.</summary>
    public virtual bool HasWork => false;

    /// <summary>Whether the group is quiescent: the only traffic is a heartbeat every <see cref="RaftOptions.QuiescentTicks"/>.</summary>
    public virtual bool IsQuiescent => false;

    /// <summary>Whether ticks have no other effect than heartbeats and their timeouts.</summary>
    public virtual bool CanHibernate => false;

    protected RaftCore Core { get; } = core;

    public abstract void Tick();

    /// <inheritdoc cref="RaftNode.SkipTicks"/>
    public virtual void OnTicksSkipped(long ticks, Func<int, int> silentTicksOf) { }

    /// <inheritdoc cref="RaftNode.WakePeers"/>
    public virtual void WakePeers() { }

    /// <summary>
    /// Processes a message of the current term that neither requests a vote nor comes from a leader. A granted
    /// <see cref="MessageKind.PreVoteReply"/> carries the next term.
    /// </summary>
    public abstract void Step(Message message);

    /// <summary>Requests a read index; rejected by default.</summary>
    public virtual void ReadIndex(ulong context) => Core.Outbox.Answer(new ReadState(context, 0));

    /// <summary>Called when more of the log is durable.</summary>
    public virtual void OnPersisted() { }

    /// <summary>Called when another configuration takes effect.</summary>
    public virtual void OnConfiguration() { }

    /// <summary>Adds the pending messages to the next <see cref="Ready"/>.</summary>
    public virtual void Flush() { }

    /// <summary>Called when the role ends.</summary>
    public virtual void Leave() { }
}
