namespace Lattice.Core.Consensus;

/// <summary>
/// Log replication of a leader: tracks the progress of each member, sends entries and advances the commit index. Entries are sent
/// when a <see cref="Ready"/> is taken, so that all proposals since the last one share an append.
/// </summary>
internal sealed class Replicator
{
    /// <summary>Context of an append that only carries the commit index and needs no reply.</summary>
    public const ulong CommitNotice = 1;

    private readonly RaftCore _core;
    private readonly SortedDictionary<int, Progress> _members = [];

    // Values of _members as an array, because they are iterated for every Ready.
    private Progress[] _sendOrder = [];
    private readonly Func<int, ulong> _matchOf;
    private readonly Func<int, ulong> _contactOf;
    private QuorumTracker _quorum = new([], []);
    private bool _held;
    private bool _dirty;

    // Last index at the latest tick, and the number of ticks for which it has not changed and every member has held it.
    private ulong _lastAtTick;
    private int _quiescentTicks;
    private long _lastQuiescentTick = int.MinValue;

    /// <param name="core">The replica.</param>
    /// <param name="hold">
    /// Whether to send nothing before the first entry of the term is durable. This is needed if no other vote proves that this
    /// replica's vote is durable. A crash could then make it lead the same term twice, with different entries under the same index.
    /// </param>
    public Replicator(RaftCore core, bool hold)
    {
        _core = core;
        _held = hold;
        _matchOf = node => node == core.Node ? OwnMatch() : Match(node);
        _contactOf = node =>
            node == core.Node
                ? (ulong)core.Ticks
                : (ulong)Math.Max(0, _members.TryGetValue(node, out Progress? member) ? member.ContactTick : 0);
    }

    /// <summary>Whether <see cref="Flush"/> may have something to send.</summary>
    public bool HasWork => _dirty && !_held;

    /// <summary>Whether nothing is sent until the first entry of the term is durable.</summary>
    public bool IsHeld => _held;

    /// <summary>Whether the group has other members.</summary>
    public bool HasMembers => _sendOrder.Length > 0;

    public QuorumTracker Quorum => _quorum;

    /// <summary>Whether a majority was heard within the timeout.</summary>
    public bool HasQuorumContact => (ulong)_core.Ticks < _quorum.Agreed(_contactOf) + (ulong)Timeout;

    /// <summary>Whether every member has held the whole log for an election timeout.</summary>
    public bool IsQuiescent => _quiescentTicks == _core.Options.ElectionTicks && _lastAtTick == _core.Log.LastIndex;

    /// <summary>Whether every member was heard within the timeout, and receives entries.</summary>
    public bool AreAllActive => Array.TrueForAll(_sendOrder, m => m.State == ProgressState.Replicate && IsRecentlyActive(m));

    // In a quiescent group the leader sends heartbeats, a member replies, and the leader looks at the clock only with batched ticks, so
    // three batches may pass between two contacts. The full extension holds for one election timeout after the group wakes up, until
    // every member can have been heard again.
    private int Timeout =>
        _core.Options.ElectionTicks
        + _core.Options.ElectionBackoffTicks()
        + Math.Min(
            3 * (_core.Options.QuiescentTicks - 1),
            _core.Ticks - _lastQuiescentTick <= _core.Options.ElectionTicks ? int.MaxValue : _core.Options.ElectionTicks / 2
        );

    /// <summary>Updates the detection of quiescence.</summary>
    public void Tick()
    {
        ulong last = _core.Log.LastIndex;
        bool isCalm =
            last == _lastAtTick
            && _core.Log.Commit == last
            && Array.TrueForAll(_sendOrder, m => m.State == ProgressState.Replicate && m.Match == last);
        (_lastAtTick, _quiescentTicks) = (last, isCalm ? Math.Min(_quiescentTicks + 1, _core.Options.ElectionTicks) : 0);
        _lastQuiescentTick = IsQuiescent ? _core.Ticks : _lastQuiescentTick;
    }

    /// <summary>Adopts the contacts that the node had with the members while the group hibernated.</summary>
    public void OnTicksSkipped(Func<int, int> silentTicksOf)
    {
        _lastQuiescentTick = _core.Ticks;
        foreach (Progress member in _sendOrder)
        {
            member.ContactTick = Math.Max(member.ContactTick, _core.Ticks - silentTicksOf(member.Member.Node));
        }
    }

    /// <summary>Adopts the members of the effective configuration.</summary>
    public void Reconfigure()
    {
        Configuration configuration = _core.Configuration;
        _quorum = QuorumTracker.Of(configuration);
        var wanted = new SortedSet<int>(configuration.Voters);
        wanted.UnionWith(configuration.OutgoingVoters);
        wanted.UnionWith(configuration.Learners);
        wanted.Remove(_core.Node);
        foreach (int node in _members.Keys.Where(node => !wanted.Contains(node)).ToArray())
        {
            _members.Remove(node);
        }

        foreach (int node in wanted)
        {
            var member = new Member(node, configuration.IncarnationOf(node));
            bool isVoter = configuration.IsVoter(node);
            if (_members.TryGetValue(node, out Progress? known) && known.Member == member)
            {
                known.IsVoter = isVoter;
                continue;
            }

            // A new incarnation holds none of the entries that the old one acknowledged.
            var inflights = new Inflights(_core.Options.MaxInflightAppends, _core.Options.MaxInflightBytes);
            _members[node] = new Progress(member, isVoter, Math.Max(_core.Log.LastIndex, 1), _core.Ticks, inflights) { MustAsk = true };
        }

        _sendOrder = [.. _members.Values];
        _dirty = true;
    }

    /// <summary>Records the contact and returns the sender; null if its incarnation is not the configured one.</summary>
    public Progress? Hear(Message message)
    {
        if (
            _members.TryGetValue(message.From, out Progress? member)
            && member.Member.Incarnation != 0
            && member.Member.Incarnation == message.FromIncarnation
        )
        {
            member.ContactTick = _core.Ticks;
            return member;
        }

        return null;
    }

    public Progress? Find(int node) => _members.GetValueOrDefault(node);

    /// <summary>Schedules a send, because the log has grown or the commit index has advanced.</summary>
    public void Touch() => _dirty = true;

    public void OnAppendReply(Progress member, Message message)
    {
        RaftLog log = _core.Log;
        if (message.Reject)
        {
            ulong hint = message.HintTerm == 0 ? message.HintIndex : log.LastNotBeyond(message.HintIndex, message.HintTerm).Index;
            _dirty |= member.Reject(message.Index, hint);
            return;
        }

        member.HasOtherHistory = message.Index > log.LastIndex || (log.TryTerm(message.Index, out ulong term) && term != message.LogTerm);
        if (member.HasOtherHistory)
        {
            // The acknowledged entry is not in this log. It belongs to another history and must not count.
            return;
        }

        _dirty = true;
        bool news = member.Acknowledge(message.Index);
        switch (member.State)
        {
            case ProgressState.Probe when news || message.Index == member.Match:
            case ProgressState.Snapshot when member.Match + 1 >= log.FirstIndex:
                member.BecomeReplicate();
                break;
            default:
                break;
        }
    }

    /// <summary>Resumes sending to a member that is alive. An earlier append may have been lost.</summary>
    public void OnHeartbeatReply(Progress member)
    {
        member.Resume(_core.Log.LastIndex);
        _dirty |= member.MustAsk || member.CanSend;
    }

    /// <summary>Starts sending once the first entry of the term is durable.</summary>
    public void OnPersisted(ulong firstOwn)
    {
        if (_held && _core.Log.Persisted >= firstOwn)
        {
            _held = false;
            _dirty = true;
        }
    }

    /// <summary>
    /// Commits the entries that a majority holds, if the last of them is of the current term. Older entries are only committed
    /// together with it: until then another leader could still replace them (Raft paper, 5.4.2 and figure 8).
    /// </summary>
    public bool Commit()
    {
        ulong agreed = _quorum.Agreed(_matchOf);
        if (agreed <= _core.Log.Commit || _core.Log.Term(agreed) != _core.Term)
        {
            return false;
        }

        _core.Log.CommitTo(agreed);
        _dirty = true;
        return true;
    }

    public void Flush()
    {
        if (!HasWork)
        {
            return;
        }

        _dirty = false;
        foreach (Progress member in _sendOrder)
        {
            SendTo(member);
        }
    }

    /// <param name="round">Heartbeat round that the replies repeat.</param>
    /// <param name="canWait">Whether the heartbeats may be piggybacked on other messages, because no read waits for the replies.</param>
    public void SendHeartbeats(ulong round, bool canWait)
    {
        if (_held)
        {
            return;
        }

        foreach (Progress member in _sendOrder)
        {
            // A learner without an incarnation lost its vote by a forced election. It has to hear of that even if it does not ask,
            // because it may be leading the other absent nodes.
            if (member is { Member.Incarnation: 0, IsVoter: true })
            {
                continue;
            }

            ulong commit = Math.Min(member.Match, _core.Log.Commit);
            member.SentCommit = Math.Max(member.SentCommit, commit);
            _core.Outbox.Send(
                new Message(MessageKind.Heartbeat, _core, member.Member.Node)
                {
                    Term = _core.Term,
                    Commit = commit,
                    Context = round,
                    Index = IsQuiescent ? (ulong)(_core.Options.QuiescentTicks - _core.Options.HeartbeatTicks) : 0,
                    HintIndex = (ulong)_core.Ticks,

                    // A receiver that runs under another incarnation has to ask to join.
                    HintTerm = member.Member.Incarnation,
                    IsDeferrable = canWait,
                }
            );
        }
    }

    /// <summary>The most recently heard voter that holds the whole log; null if there is none.</summary>
    public Progress? CaughtUpVoter()
    {
        Progress? best = null;
        foreach (Progress member in _sendOrder)
        {
            if (
                _core.Configuration.Voters.Contains(member.Member.Node)
                && member.Match == _core.Log.LastIndex
                && (best is null || member.ContactTick > best.ContactTick)
            )
            {
                best = member;
            }
        }

        return best;
    }

    public IReadOnlyList<PeerProgress> Describe() => [.. _sendOrder.Select(m => m.Describe(IsRecentlyActive(m)))];

    private bool IsRecentlyActive(Progress member) => !_core.IsDown(member.Member.Node) && _core.Ticks - member.ContactTick < Timeout;

    private ulong OwnMatch() => _core.IsAcceptedVoter ? _core.Log.Persisted : 0;

    private ulong Match(int node) => _members.TryGetValue(node, out Progress? member) ? member.Match : 0;

    private void SendTo(Progress member)
    {
        if (member.Member.Incarnation == 0)
        {
            // Not accepted yet. Its acknowledgements would not count, and its data may be about to be wiped.
            return;
        }

        bool sent = false;
        while (member.CanSend && (member.MustAsk || member.Next <= _core.Log.LastIndex))
        {
            if (!TrySendAppend(member))
            {
                return;
            }

            sent = true;
        }

        if (!sent && member.State == ProgressState.Replicate)
        {
            TellCommit(member);
        }
    }

    private bool TrySendAppend(Progress member)
    {
        RaftLog log = _core.Log;
        ulong previous = member.Next - 1;
        if (member.Next < log.FirstIndex || !log.TryTerm(previous, out ulong term))
        {
            return BeginSnapshot(member);
        }

        IReadOnlyList<Entry> entries = log.Read(member.Next, _core.Options.MaxEntriesPerAppend, _core.Options.MaxBytesPerAppend);
        int bytes = 0;
        for (int i = 0; i < entries.Count; i++)
        {
            bytes += entries[i].Size;
        }

        member.Sent(entries.Count, bytes);
        member.SentCommit = Math.Max(member.SentCommit, Math.Min(log.Commit, previous + (ulong)entries.Count));
        _core.Outbox.Send(
            new Message(MessageKind.Append, _core, member.Member.Node)
            {
                Term = _core.Term,
                Index = previous,
                LogTerm = term,
                Commit = log.Commit,
                Entries = entries,
            }
        );
        return true;
    }

    private bool BeginSnapshot(Progress member)
    {
        if (IsRecentlyActive(member))
        {
            member.BecomeSnapshot(_core.Log.Applied);
            _core.Outbox.Send(
                new Message(MessageKind.Snapshot, _core, member.Member.Node) { Term = _core.Term, Index = _core.Log.Applied }
            );
        }

        return false;
    }

    private void TellCommit(Progress member)
    {
        ulong commit = Math.Min(_core.Log.Commit, member.Match);
        if (commit <= member.SentCommit || !_core.Log.TryTerm(member.Match, out ulong term))
        {
            return;
        }

        member.SentCommit = commit;
        _core.Outbox.Send(
            new Message(MessageKind.Append, _core, member.Member.Node)
            {
                Term = _core.Term,
                Index = member.Match,
                LogTerm = term,
                Commit = commit,
                Context = CommitNotice,
                IsDeferrable = true,
            }
        );
    }
}
