using System.Diagnostics;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.State;
using Lattice.Core.Telemetry;
using Lattice.Core.Wire;

namespace Lattice.Core.Replication;

/// <summary>
/// Writes of a group that wait for an entry, or for their entry to be applied. Writes that arrive while an entry is being
/// persisted share the next entry. So an idle group never delays a write, and a busy group syncs once for many writes.
/// </summary>
internal sealed class WriteQueue(
    ReplicaSettings settings,
    StateLimits limits,
    ReplicaInbox inbox,
    TimeProvider time,
    WriteTimings.Group? timings
)
{
    // Number of entries in flight from which writes are batched. Two keep disk and network busy: while one entry is being synced,
    // the next is already being sent to the followers.
    private const int EntriesInFlight = 2;

    // Maximum size of an entry's results, which every replica holds in memory until the entry is applied. A single batch may
    // exceed it.
    private const long AnswersOfEntry = 64 << 20;

    // A rejected command may produce a message many times its own size, on every replica.
    private const uint MaxCommands = 65_536;

    private readonly Queue<Waiting> _waiting = new();
    private readonly Queue<InFlight> _inFlight = new();
    private readonly List<ReadOnlyMemory<byte>> _batch = [];
    private readonly ResultSizeEstimate _answers = new(limits);
    private int _traced;

    // Raft's limit of uncommitted entries is reached. Only an applied entry frees capacity, so there is no reason to wake up
    // earlier.
    private bool _blocked;

    // Ticks until writes are proposed again.
    private int _heldTicks;

    private readonly record struct Waiting(
        ReadOnlyMemory<byte> Batch,
        long MaxAnswered,
        Action<Outcome> Completed,
        long Since,
        Activity? Caller
    );

    private readonly record struct InFlight(LogPosition Position, Waiting[] Writes, long ProposedAt, EntryTrace? Trace);

    public int WaitingCount => _waiting.Count;

    /// <summary>Timestamp until which the oldest waiting write may wait for others; the maximum value if none waits.</summary>
    public long Deadline =>
        !_blocked && _heldTicks == 0 && _waiting.TryPeek(out Waiting first) ? first.Since + Ticks(settings.BatchTimeout) : long.MaxValue;

    /// <summary>Proposes no writes for this many ticks; 0 ends the hold.</summary>
    public void Hold(int ticks) => _heldTicks = ticks;

    public void Tick() => _heldTicks = Math.Max(0, _heldTicks - 1);

    public void Add(ReadOnlyMemory<byte> writeBatch, Action<Outcome> completed, Activity? caller)
    {
        if (writeBatch.Length > settings.MaxEntryBytes || WriteBatchReader.CountOf(writeBatch.Span) > MaxCommands)
        {
            inbox.WriteDone(writeBatch.Length);
            completed(Outcome.Failed(OutcomeKind.Malformed));
            return;
        }

        _waiting.Enqueue(new Waiting(writeBatch, _answers.Of(writeBatch.Span), completed, time.GetTimestamp(), caller));
    }

    /// <summary>Proposes the writes that are due. Returns the number of rejected writes.</summary>
    /// <param name="timeMs">Timestamp of the entries; never decreases.</param>
    /// <param name="level">Feature level of the cluster.</param>
    /// <param name="silentSince">Remove sessions without activity after this entry; 0: none.</param>
    public int Propose(RaftNode node, ulong timeMs, int level, ulong silentSince)
    {
        int refused = 0;
        _blocked = false;
        while (
            _waiting.Count > 0
            && _heldTicks == 0
            && (_inFlight.Count < EntriesInFlight || _waiting.Count >= settings.BatchSize || time.GetTimestamp() >= Deadline)
        )
        {
            int count = TakeBatch();
            byte[] payload = EntryPayload.Encode(timeMs, _batch, level, silentSince);
            _batch.Clear();
            ProposalStatus status = node.Propose(payload, out LogPosition position);
            if (status == ProposalStatus.Overloaded && _inFlight.Count > 0)
            {
                // Too many entries are uncommitted. These writes wait for them; the inbox limits their number.
                _blocked = true;
                return refused;
            }

            bool isTraced = false;
            var writes = new Waiting[count];
            for (int i = 0; i < count; i++)
            {
                writes[i] = _waiting.Dequeue();
                isTraced |= writes[i].Caller is not null;
            }

            if (status == ProposalStatus.Accepted)
            {
                _traced += isTraced ? 1 : 0;
                _inFlight.Enqueue(new InFlight(position, writes, time.GetTimestamp(), isTraced ? new EntryTrace(time) : null));
                timings?.Proposed(count);
            }
            else
            {
                OutcomeKind kind = status == ProposalStatus.Overloaded ? OutcomeKind.Overloaded : OutcomeKind.NotLeader;
                refused += count;
                Answer(writes, Outcome.Failed(kind, node.Leader));
            }
        }

        return refused;
    }

    /// <summary>Entries are durable on this replica.</summary>
    public void Durable(LogPosition upTo)
    {
        if (_traced == 0)
        {
            return;
        }

        foreach (InFlight entry in _inFlight)
        {
            if (entry.Trace is { Durable: 0 } trace && entry.Position.Index <= upTo.Index)
            {
                trace.Durable = time.GetTimestamp();
            }
        }
    }

    /// <summary>Entries are committed.</summary>
    public void Committed(IReadOnlyList<Entry> entries)
    {
        if (timings is null || _inFlight.Count == 0)
        {
            return;
        }

        long now = time.GetTimestamp();
        foreach (InFlight entry in _inFlight)
        {
            if (entry.Position.Index > entries[^1].Index)
            {
                break;
            }

            if (entry.Position.Index >= entries[0].Index)
            {
                timings.Committed(time.GetElapsedTime(entry.ProposedAt, now));
                if (entry.Trace is { } trace)
                {
                    trace.Committed = now;
                }
            }
        }
    }

    /// <summary>Completes the writes of an applied entry, and of earlier entries that it proves to be lost.</summary>
    /// <param name="acknowledges">Says which batches get their results; null: all. The outcome of the others stays unknown.</param>
    public void Applied(AppliedEntry applied, int leader, ApplyTimes times, Func<ReadOnlySpan<byte>, bool>? acknowledges = null)
    {
        while (_inFlight.TryPeek(out InFlight first) && first.Position.Index <= applied.Index)
        {
            _inFlight.Dequeue();
            _traced -= first.Trace is null ? 0 : 1;
            if (first.Position == new LogPosition(applied.Index, applied.Term))
            {
                for (int i = 0; i < first.Writes.Length; i++)
                {
                    inbox.WriteDone(first.Writes[i].Batch.Length);
                    if (first.Writes[i].Caller is { } caller)
                    {
                        first.Trace!.RecordActivities(caller, first.Writes[i].Since, times);
                    }

                    Outcome outcome =
                        acknowledges?.Invoke(first.Writes[i].Batch.Span) == false
                            ? Outcome.Failed(OutcomeKind.Unknown)
                            : new Outcome(OutcomeKind.Done, applied.BatchResults[i], leader);
                    first.Writes[i].Completed(outcome);
                }
            }
            else
            {
                // Another entry was committed at this index, so this one is lost.
                Answer(first.Writes, Outcome.Failed(OutcomeKind.NotLeader));
            }
        }
    }

    /// <summary>Rejects waiting writes. The result of writes in flight is unknown: the next leader may still commit them.</summary>
    public void LeadershipLost(int leader)
    {
        _traced = 0;
        while (_inFlight.TryDequeue(out InFlight lost))
        {
            Answer(lost.Writes, Outcome.Failed(OutcomeKind.Unknown, leader));
        }

        RefuseWaiting(OutcomeKind.NotLeader, leader);
    }

    /// <summary>Rejects all writes that are not in an entry yet.</summary>
    /// <param name="except">Says which batches go on waiting.</param>
    public void RefuseWaiting(OutcomeKind kind, int leader, Func<ReadOnlySpan<byte>, bool>? except = null)
    {
        for (int left = _waiting.Count; left > 0 && _waiting.TryDequeue(out Waiting write); left--)
        {
            if (except is not null && except(write.Batch.Span))
            {
                _waiting.Enqueue(write);
                continue;
            }

            inbox.WriteDone(write.Batch.Length);
            write.Completed(Outcome.Failed(kind, leader));
        }
    }

    private int TakeBatch()
    {
        int count = 0;
        long bytes = 0;
        long answered = 0;
        foreach (Waiting write in _waiting)
        {
            bytes += write.Batch.Length;
            answered += write.MaxAnswered;
            if (count == settings.BatchSize || (count > 0 && (bytes > settings.MaxEntryBytes || answered > AnswersOfEntry)))
            {
                break;
            }

            _batch.Add(write.Batch);
            count++;
        }

        return count;
    }

    private void Answer(Waiting[] writes, Outcome outcome)
    {
        foreach (Waiting write in writes)
        {
            inbox.WriteDone(write.Batch.Length);
            write.Completed(outcome);
        }
    }

    private long Ticks(TimeSpan span) => (long)(span.TotalSeconds * time.TimestampFrequency);
}
