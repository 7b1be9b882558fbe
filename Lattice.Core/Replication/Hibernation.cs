using Lattice.Core.Consensus;

namespace Lattice.Core.Replication;

/// <summary>
/// Stops the ticks and heartbeats of an idle group. The leader offers that in its heartbeats. An idle follower agrees and hibernates, and
/// the leader hibernates once all have agreed. The nodes' heartbeats then name the group. A replica wakes up on a request or a message,
/// when it is no longer idle, or when a peer no longer names the group. So a lost message costs no more than a timeout.
/// Used by the replica's loop.
/// </summary>
internal sealed class Hibernation(RaftNode raft, ReplicaSettings settings, TimeProvider time, TickClock clock, IdleCheck idle)
{
    private readonly HashSet<int> _agreed = [];
    private int _idleTicks;

    // The leader's tick in its first offer. Replies repeat the tick, so those to earlier offers are recognized.
    private ulong? _offeredAt;
    private bool _hasOffer;

    /// <summary>Null while the replica is awake.</summary>
    public HibernationWatch? Watch { get; private set; }

    private bool IsReady => _idleTicks == settings.ElectionTicks;

    /// <summary>Called after each tick.</summary>
    public void Tick()
    {
        if (idle.IsIdle())
        {
            _idleTicks = Math.Min(_idleTicks + 1, settings.ElectionTicks);
        }
        else
        {
            Wake();
        }
    }

    /// <summary>Advances the clocks of a hibernating replica, before it processes an input. Wakes it up if a peer is silent.</summary>
    public void CatchUp(HibernationWatch watch)
    {
        long now = time.GetTimestamp();
        raft.SkipTicks(clock.TakeAll(), node => clock.TicksBetween(watch.ContactWith(node), now));
        idle.UpdateClocks();
        if (watch.HasSilentPeer(now - clock.DurationOf(settings.HibernationTimeoutTicks)))
        {
            Wake();
        }
    }

    /// <summary>Called before Raft processes a message.</summary>
    public void OnMessage(Message message)
    {
        if (message.Kind is not (MessageKind.Heartbeat or MessageKind.HeartbeatReply) || message.Term != raft.Term)
        {
            Wake();
        }
        else if (message.Hibernate)
        {
            Watch?.RecordContact(message.From, time.GetTimestamp());
            _hasOffer = message.Kind == MessageKind.Heartbeat;
            if (message.HintIndex >= _offeredAt && raft.Configuration.Accepts(message.From, message.FromIncarnation))
            {
                _agreed.Add(message.From);
            }
        }
        else if (Watch is not null)
        {
            Wake();
        }
        else
        {
            _hasOffer = false;
            _agreed.Remove(message.From);
        }
    }

    /// <summary>Adds the offer to a heartbeat, or the agreement to a reply.</summary>
    public Message Mark(Message message)
    {
        if (IsReady && message.Kind == MessageKind.Heartbeat)
        {
            _offeredAt ??= message.HintIndex;
            return message with { Hibernate = true };
        }

        return IsReady && _hasOffer && message.Kind == MessageKind.HeartbeatReply ? message with { Hibernate = true } : message;
    }

    /// <summary>Begins or ends the hibernation. Called after the inputs of a turn, since a command may have changed anything.</summary>
    public void Update()
    {
        if (!IsReady)
        {
            return;
        }

        bool leads = raft.Role == RaftRole.Leader;
        if (!idle.IsIdle())
        {
            Wake();
        }
        else if (Watch is null && (leads ? _agreed.Count == raft.Configuration.Voters.Count - 1 : _hasOffer))
        {
            idle.Settle();
            Watch = new HibernationWatch(leads ? [.. _agreed] : [raft.Leader], time.GetTimestamp()) { WakeAtMs = idle.WakeAtMs };
        }
    }

    /// <summary>Ends the hibernation, or restarts the wait for it.</summary>
    public void Wake()
    {
        if (Watch is not null)
        {
            raft.WakePeers();
        }

        (Watch, _idleTicks, _offeredAt, _hasOffer) = (null, 0, null, false);
        _agreed.Clear();
    }
}
