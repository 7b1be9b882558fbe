using Lattice.Core.Consensus;
using Lattice.Core.Divergences;

namespace Lattice.Core.Verification;

/// <summary>
/// Compares a replica's digests with those of the other replicas of its group. The leader's digests are piggybacked on its
/// messages to the followers. A follower that already has the leader's digest of an entry compares before it writes the entry's
/// effects, otherwise when the digest arrives. A replica that finds a difference requests the digests of all members at that
/// entry. The majority is correct, and each replica judges only itself. A replica whose incarnation is not a member does not take
/// part: its history may have been abandoned. Used by the group's loop.
/// </summary>
internal sealed class DigestExchange(uint group, int node, ulong incarnation, int timeoutTicks, ReplicaTrace trace, Action<Message> send)
{
    // Ticks without confirmation of an executed entry before the replica requests digests: the earlier messages may be lost.
    private const int TicksUntilRequest = 2;

    // Ticks that a leader waits for a replica that can confirm its state. Most network partitions are shorter.
    private const int ConfirmationTimeoutTicks = 600;

    private readonly DigestSender _sender = new(node, send);
    private readonly ReceivedDigests _received = new();

    // Members that will never share an entry with this state, because they need a snapshot of it.
    private readonly HashSet<int> _incomparable = [];
    private ulong _confirmFrom;
    private bool _isConfirmed;
    private bool _beganWithState;
    private int _ticksWithoutComparison;
    private int _ticksWithoutAgreement;
    private ulong _executedAtTick;
    private ulong _undecidableUpTo;
    private ulong _requested;
    private DigestArbitration? _arbitration;

    // The last digest of another entry than this replica has at that index.
    private ReceivedDigest _otherEntry;

    /// <summary>Last entry after which another replica had the same digest.</summary>
    public ulong AgreedIndex { get; private set; }

    public VerificationState State =>
        _arbitration is { } arbitration
            ? arbitration.Ticks > timeoutTicks
                ? VerificationState.NoMajority
                : VerificationState.Arbitrating
            : _isConfirmed
                ? VerificationState.Agrees
                : VerificationState.Unproven;

    public bool MayServe => _arbitration is null && _isConfirmed;

    public bool MayApply => _arbitration is null;

    public DigestRing Digests => _sender.Digests;

    /// <summary>Whether the last entry is compared, so that <see cref="Tick"/> has nothing to do.</summary>
    public bool IsIdle(Configuration members) => MayServe && (AgreedIndex >= Digests.Last.Index || members.Voters.Count == 1);

    /// <summary>Starts from a state, at startup or after a snapshot was installed.</summary>
    /// <param name="isNew">Whether the state needs no confirmation: it is empty, or was verified against its sender's when it
    /// arrived.</param>
    public void Begin(LogPosition applied, UInt128 digest, bool isNew)
    {
        Digests.Add(applied, digest);
        _confirmFrom = applied.Index;
        _isConfirmed |= isNew;
        _beganWithState |= !isNew;
        _arbitration = null;
        _undecidableUpTo = 0;
        _requested = 0;
        _incomparable.Clear();
    }

    /// <summary>
    /// Compares executed entries before their effects are written. Afterwards, <see cref="MayApply"/> says whether they may be.
    /// </summary>
    /// <exception cref="StateDivergenceException">A majority has another digest.</exception>
    public void Check(LogPosition entry, UInt128 digest, Configuration members)
    {
        if (entry.Index <= Digests.Last.Index)
        {
            // Already compared; the write had to wait.
            CheckAgain(entry, digest);
            return;
        }

        Digests.Add(entry, digest);
        if (!IsParticipant(members))
        {
            return;
        }

        while (_received.TryTake(entry.Index, out ReceivedDigest known))
        {
            if (known.Entry.Index == entry.Index && members.Accepts(known.Node, known.Incarnation))
            {
                Compare(known, members);
            }
        }
    }

    /// <summary>
    /// Pending entries are executed again while no majority decides a difference. If another replica has the second result, the
    /// first one was wrong, and that decides the difference. A result that no other replica has shows only that the execution is
    /// not deterministic. A result that was not compared is never written.
    /// </summary>
    private void CheckAgain(LogPosition entry, UInt128 digest)
    {
        if (!Digests.TryGet(entry.Index, out LogPosition known, out UInt128 first) || (known == entry && first == digest))
        {
            return;
        }

        if (_arbitration is not { } arbitration)
        {
            throw new StateDivergenceException(DigestDivergence.NotRepeated(group, entry, [new ReplicaDigest(node, entry.Index, first)]));
        }

        if (arbitration.Entry.Index == entry.Index && arbitration.Answers.ContainsValue(digest))
        {
            throw new StateDivergenceException(DigestDivergence.NotRepeated(group, entry, arbitration.Digests));
        }
    }

    public void Answer() => _sender.AnswerPending();

    /// <summary>Asks for the digests after an entry that reads wait for. <see cref="Tick"/> repeats a lost request.</summary>
    public void Request(ulong index, Configuration members)
    {
        if (index > Math.Max(AgreedIndex, _requested))
        {
            _requested = index;
            _sender.SendToAll(members, index, answerWanted: true);
        }
    }

    /// <summary>
    /// Sends the digest after each entry from <paramref name="from"/> on to the other members. The digest of the last entry is
    /// not enough: it may have overwritten a record that differed before.
    /// </summary>
    public void Broadcast(ulong from, Configuration members)
    {
        // The receivers keep no more.
        ulong last = Digests.Last.Index;
        for (ulong index = last - from < ReceivedDigests.Capacity ? from : last - ReceivedDigests.Capacity + 1; index <= last; index++)
        {
            _sender.SendToAll(members, index, answerWanted: false, canWait: true);
        }
    }

    /// <exception cref="StateDivergenceException">A majority has another digest.</exception>
    public void Receive(Message message, Configuration members)
    {
        if (!IsParticipant(members))
        {
            return;
        }

        if (!members.Accepts(message.From, message.FromIncarnation))
        {
            ReceiveFromUnknownIncarnation(message, members);
            return;
        }

        bool answerWanted = message.Context == DigestMessage.ReplyRequested;
        if (message.Data.Length != 16)
        {
            ReceiveWithoutDigest(message, members);
            return;
        }

        if (message.Reject)
        {
            // The sender's open difference may be with this state before a restart. It must not be served or copied unconfirmed.
            _ticksWithoutComparison = 0;
        }

        ReceivedDigest received = DigestMessage.Read(message);
        if (message.Index > Digests.Last.Index)
        {
            _received.Add(received);
            if (answerWanted)
            {
                _sender.AnswerLater(message.From, message.Index);
            }

            return;
        }

        if (answerWanted)
        {
            _sender.Send(message.From, message.Index, answerWanted: false);
        }

        Compare(received, members);
    }

    /// <exception cref="StateDivergenceException">A majority has another digest.</exception>
    public void Tick(Configuration members)
    {
        if (!IsParticipant(members))
        {
            return;
        }

        if (_arbitration is { } arbitration)
        {
            arbitration.Ticks++;
            _sender.Dispute(members, arbitration.Entry.Index);
            Decide(arbitration, members);
        }
        else if (!_isConfirmed)
        {
            _ticksWithoutComparison++;

            // A single voter has no replica to compare with.
            _isConfirmed = members.Voters.Count <= 1 && members.Voters.Contains(node);
            _sender.SendToAll(members, Digests.Last.Index, answerWanted: true);
        }
        else
        {
            RequestIfUnconfirmed(members);
        }
    }

    /// <summary>
    /// A lost digest is not sent again while the group is idle, and followers send the leader none. So the replica requests them.
    /// </summary>
    private void RequestIfUnconfirmed(Configuration members)
    {
        _ticksWithoutAgreement = AgreedIndex < _executedAtTick ? _ticksWithoutAgreement + 1 : 0;
        _executedAtTick = Digests.Last.Index;
        if (_ticksWithoutAgreement >= TicksUntilRequest)
        {
            _ticksWithoutAgreement = 0;
            _sender.SendToAll(members, Digests.Last.Index, answerWanted: true);
        }
    }

    /// <summary>Returns a difference that no majority has decided within the timeout, once for each difference; null otherwise.</summary>
    public Divergence? TakeUndecided()
    {
        if (_arbitration is not { IsReported: false } arbitration || arbitration.Ticks <= timeoutTicks)
        {
            return null;
        }

        arbitration.IsReported = true;
        return DigestDivergence.Undecided(group, arbitration, NeverAgreed);
    }

    /// <summary>
    /// Whether no other replica can confirm this state: all others need a snapshot of it, or none has shared an entry with it for
    /// <see cref="ConfirmationTimeoutTicks"/>. The state was verified against its own digests, and <see cref="State"/> shows that it is
    /// unconfirmed. Only valid for a leader: a majority follows it, so the others do receive its messages. A follower without
    /// contact may be partitioned, or may have an outdated configuration.
    /// </summary>
    public bool HasNoComparablePeer(Configuration members) =>
        _arbitration is null && (_ticksWithoutComparison > ConfirmationTimeoutTicks || OthersAreIncomparable(members));

    /// <summary>
    /// A member needs entries that this log no longer holds. It will receive this state, and has none to compare it with.
    /// </summary>
    public void NeedsSnapshot(int member) => _incomparable.Add(member);

    /// <summary>Another leader sends the entries now, so the log of this replica no longer decides who needs a snapshot.</summary>
    public void LeadershipLost() => _incomparable.Clear();

    /// <summary>
    /// A member returned without its log and state, so its earlier digest no longer counts. If that leaves no replica to decide
    /// an open difference, the arbitration is abandoned: this is the only state left.
    /// </summary>
    public void Joins(int member, ulong asIncarnation, Configuration members)
    {
        if (!members.IsMember(member) || members.Accepts(member, asIncarnation))
        {
            return;
        }

        _incomparable.Add(member);
        if (_arbitration is { } arbitration)
        {
            arbitration.Answers.Remove(member);
            if (OthersAreIncomparable(members))
            {
                Abandon(arbitration);
            }
        }
    }

    private bool OthersAreIncomparable(Configuration members) =>
        DigestArbitration.All(members).All(member => member == node || _incomparable.Contains(member));

    // This state has never matched another replica's: it differed from the start.
    private bool NeverAgreed => _beganWithState && AgreedIndex == 0;

    private bool IsParticipant(Configuration members) => members.Accepts(node, incarnation);

    /// <summary>A member does not know the entry's digest: it has not applied the entry yet, or no longer keeps the digest.</summary>
    private void ReceiveWithoutDigest(Message message, Configuration members)
    {
        if (_arbitration is not { } arbitration || message.Index != arbitration.Entry.Index)
        {
            return;
        }

        if (message.Context == DigestMessage.NotAppliedYet)
        {
            arbitration.Behind.Add(message.From);
            Decide(arbitration, members);
        }
        else
        {
            arbitration.Answers[message.From] = null;
            AbandonIfUndecidable(members);
        }
    }

    /// <summary>
    /// A member with an unknown incarnation has lost its state, so it has no digest for the entry. The configuration entry that
    /// admits the incarnation cannot be applied while a difference is open. The arbitration must therefore end without this
    /// member.
    /// </summary>
    private void ReceiveFromUnknownIncarnation(Message message, Configuration members)
    {
        if (_arbitration is { } arbitration && message.Index == arbitration.Entry.Index && members.IsMember(message.From))
        {
            arbitration.Answers[message.From] = null;
            AbandonIfUndecidable(members);
        }
    }

    private void Compare(ReceivedDigest received, Configuration members)
    {
        if (!Digests.TryGet(received.Entry.Index, out LogPosition entry, out UInt128 own))
        {
            return;
        }

        if (received.Entry != entry && !members.IsVoter(received.Node))
        {
            // The learner has another entry at this index. Its history was abandoned, and says nothing about this state.
            return;
        }

        bool agrees = received.Entry == entry && received.Digest == own;
        trace.Compared(received.Node, entry, own, received.Digest, agrees);
        _otherEntry = received.Entry == entry ? _otherEntry : received;
        _ticksWithoutComparison = 0;
        _incomparable.Remove(received.Node);
        if (_arbitration is { } arbitration)
        {
            if (received.Entry.Index == arbitration.Entry.Index)
            {
                arbitration.Answers[received.Node] = received.Digest;
                arbitration.Behind.Remove(received.Node);
                Decide(arbitration, members);
                AbandonIfUndecidable(members);
            }

            return;
        }

        if (!agrees && entry.Index <= _undecidableUpTo)
        {
            // Another request would return the same digests.
            return;
        }

        if (agrees)
        {
            AgreedIndex = Math.Max(AgreedIndex, entry.Index);
            _isConfirmed |= entry.Index >= _confirmFrom;
            return;
        }

        _arbitration = new DigestArbitration(node, entry, own);
        _arbitration.Answers[received.Node] = received.Digest;
        _sender.SendToAll(members, entry.Index, answerWanted: true);
        Decide(_arbitration, members);
    }

    private void Decide(DigestArbitration arbitration, Configuration members)
    {
        if (arbitration.Decide(members) is not { } right)
        {
            return;
        }

        if (right != arbitration.Own && _otherEntry.Entry.Index == arbitration.Entry.Index && _otherEntry.Digest == right)
        {
            // The states differ because the logs do. Neither memory nor disk of this node is to blame.
            throw new InvariantViolationException(
                Invariant.CommittedEntryKept,
                $"Node {_otherEntry.Node} has applied entry {arbitration.Entry.Index} of term {_otherEntry.Entry.Term}",
                $"that entry is committed here with term {arbitration.Entry.Term}",
                LogRules.LostEntries,
                _otherEntry.Node
            );
        }

        _arbitration =
            right == arbitration.Own
                ? null
                : throw new StateDivergenceException(DigestDivergence.Minority(group, arbitration, NeverAgreed));
        _isConfirmed = true;
        AgreedIndex = Math.Max(AgreedIndex, arbitration.Entry.Index);
    }

    /// <summary>
    /// If a member no longer knows the entry's digest, the difference may stay undecided. The replica then continues to apply
    /// entries, but serves no requests until it agrees with another replica at a later entry.
    /// </summary>
    private void AbandonIfUndecidable(Configuration members)
    {
        if (_arbitration is { } arbitration && arbitration.IsUndecidable(members))
        {
            Abandon(arbitration);
            if (arbitration.Entry.Index < Digests.Last.Index)
            {
                _sender.SendToAll(members, Digests.Last.Index, answerWanted: true);
            }
        }
    }

    private void Abandon(DigestArbitration arbitration)
    {
        _undecidableUpTo = arbitration.Entry.Index;
        _arbitration = null;
        _isConfirmed = false;
        _confirmFrom = Digests.Last.Index;
    }
}
