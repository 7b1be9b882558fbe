namespace Lattice.Core.Consensus;

/// <summary>
/// Replication state and flow control of one member, kept by the leader. It belongs to one incarnation: when the configured
/// incarnation of a node changes, a new <see cref="Progress"/> starts at match 0.
/// </summary>
internal sealed class Progress(Member member, bool isVoter, ulong next, long tick, Inflights inflights)
{
    private readonly Inflights _inflights = inflights;

    public Member Member { get; } = member;

    public bool IsVoter { get; set; } = isVoter;

    public ProgressState State { get; private set; }

    /// <summary>Last index acknowledged as durable.</summary>
    public ulong Match { get; private set; }

    /// <summary>Next index to send; always greater than <see cref="Match"/>.</summary>
    public ulong Next { get; private set; } = next;

    /// <summary>Commit index last sent to the member.</summary>
    public ulong SentCommit { get; set; }

    /// <summary>Minimum last index of the snapshot in progress.</summary>
    public ulong PendingSnapshot { get; private set; }

    /// <summary>Whether an append awaits its reply in <see cref="ProgressState.Probe"/>.</summary>
    public bool ProbeSent { get; private set; }

    /// <summary>Whether an append must be sent even without entries, to learn where the logs agree.</summary>
    public bool MustAsk { get; set; }

    /// <summary>Tick of the last contact.</summary>
    public long ContactTick { get; set; } = tick;

    /// <summary>Latest heartbeat round that the member answered.</summary>
    public ulong AnsweredRound { get; set; }

    /// <summary>Send time, in ticks, of the newest answered heartbeat. The lease starts there.</summary>
    public ulong AnsweredTick { get; set; }

    public bool HasOtherHistory { get; set; }

    public int InflightCount => _inflights.Count;

    public PeerProgress Describe(bool isRecentlyActive) =>
        new(Member.Node, Member.Incarnation, IsVoter, State, Match, Next, isRecentlyActive, InflightCount, HasOtherHistory);

    /// <summary>Whether flow control allows an append now.</summary>
    public bool CanSend =>
        State switch
        {
            ProgressState.Probe => !ProbeSent,
            ProgressState.Replicate => !_inflights.IsFull,
            _ => false,
        };

    public void BecomeProbe()
    {
        ulong reached = State == ProgressState.Snapshot ? Math.Max(Match, PendingSnapshot) : Match;
        ResetTo(ProgressState.Probe, reached + 1);
    }

    public void BecomeReplicate() => ResetTo(ProgressState.Replicate, Match + 1);

    public void BecomeSnapshot(ulong pending)
    {
        ResetTo(ProgressState.Snapshot, pending + 1);
        PendingSnapshot = pending;
    }

    /// <summary>
    /// Called when the snapshot stream ends. Replication resumes at the next heartbeat reply, after the snapshot or, if it failed,
    /// from the previous position.
    /// </summary>
    public void SnapshotEnded(bool success)
    {
        if (State != ProgressState.Snapshot)
        {
            return;
        }

        PendingSnapshot = success ? PendingSnapshot : 0;
        BecomeProbe();
        Pause();
    }

    /// <summary>Records an append of <paramref name="count"/> entries from <see cref="Next"/> on.</summary>
    public void Sent(int count, int bytes)
    {
        MustAsk = false;
        if (State == ProgressState.Probe)
        {
            ProbeSent = true;
        }
        else if (count > 0)
        {
            Next += (ulong)count;
            _inflights.Add(Next - 1, bytes);
        }
    }

    /// <summary>Records that the member holds everything up to <paramref name="index"/>. False if that was known.</summary>
    public bool Acknowledge(ulong index)
    {
        _inflights.FreeUpTo(index);
        if (index <= Match)
        {
            return false;
        }

        Match = index;
        Next = Math.Max(Next, index + 1);
        ProbeSent = false;
        return true;
    }

    /// <summary>
    /// Handles the rejection of an append after <paramref name="rejected"/>; the logs may agree at <paramref name="hint"/>. False
    /// if the rejection is outdated.
    /// </summary>
    public bool Reject(ulong rejected, ulong hint)
    {
        if (hint < Match)
        {
            // A member whose log matches up to Match never hints below it. Either the message is old, or the member lost
            // acknowledged entries (its disk ignores syncs). Lowering Match is always safe.
            Match = hint;
            ResetTo(ProgressState.Probe, hint + 1);
            return true;
        }

        if (State == ProgressState.Replicate)
        {
            if (rejected <= Match)
            {
                return false;
            }

            BecomeProbe();
            return true;
        }

        if (Next - 1 != rejected)
        {
            return false;
        }

        Next = Math.Max(Math.Min(rejected, hint + 1), Match + 1);
        SentCommit = Math.Min(SentCommit, Next - 1);
        ProbeSent = false;
        MustAsk = true;
        return true;
    }

    /// <summary>Allows one more append to a member that is alive but may have missed the last one.</summary>
    public void Resume(ulong last)
    {
        ProbeSent = false;
        if (State == ProgressState.Replicate && _inflights.IsFull)
        {
            _inflights.FreeFirst();
        }

        MustAsk |= State == ProgressState.Probe || Match < last;
    }

    /// <summary>Stops sending to the member until it is heard again.</summary>
    public void Pause()
    {
        if (State == ProgressState.Replicate)
        {
            BecomeProbe();
        }

        ProbeSent = State == ProgressState.Probe;
        MustAsk = false;
    }

    private void ResetTo(ProgressState state, ulong next)
    {
        State = state;
        Next = next;
        ProbeSent = false;
        MustAsk = state == ProgressState.Probe;
        PendingSnapshot = 0;
        SentCommit = Math.Min(SentCommit, next - 1);
        _inflights.Clear();
    }
}
