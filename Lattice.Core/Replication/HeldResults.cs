namespace Lattice.Core.Replication;

/// <summary>A request for a read index, which reads share.</summary>
internal sealed class ReadRound
{
    /// <summary>For queries for changes. They do not count as pending while they wait.</summary>
    public static ReadRound OfChanges { get; } = new() { IsConfirmed = true };

    /// <summary>Whether the leader has confirmed the read index; null: no answer yet.</summary>
    public bool? IsConfirmed { get; set; }
}

/// <summary>
/// Results of linearizable reads and of a follower's watches. A result waits for its read index to be confirmed, and for another replica
/// to have the digest of the state that it was read from. So a value that only this replica computed reaches no reader.
/// </summary>
internal sealed class HeldResults(ReplicaSettings settings, ReplicaInbox inbox)
{
    private const long MaxBytes = 16 << 20;

    private readonly Queue<Held> _held = new();
    private long _bytes;
    private long _ticks;

    private readonly record struct Held(ReadRound Round, ulong Index, long Tick, Outcome Outcome, Action<Outcome> Completed);

    public bool IsFull => _bytes > MaxBytes;

    /// <summary>The latest entry that a result was read at; 0: none waits.</summary>
    public ulong LastIndex { get; private set; }

    public void Add(ReadRound round, ulong index, Outcome outcome, Action<Outcome> completed)
    {
        _held.Enqueue(new Held(round, index, _ticks, outcome, completed));
        _bytes += outcome.Result.Length;
        LastIndex = index;
    }

    /// <summary>
    /// Completes the reads that need not wait any more. A comparison is awaited for half an election timeout: followers with full disks
    /// confirm the leader, but execute nothing.
    /// </summary>
    public void Release(ulong compared, int leader)
    {
        while (_held.TryPeek(out Held first) && first.Round.IsConfirmed is { } isConfirmed)
        {
            if (isConfirmed && first.Index > compared && _ticks - first.Tick <= settings.ElectionTicks / 2)
            {
                return;
            }

            CompleteFirst(isConfirmed ? first.Outcome : Outcome.Failed(OutcomeKind.NotLeader, leader));
        }
    }

    /// <summary>Rejects the reads of a replica that has stopped serving since.</summary>
    public void Tick(int leader)
    {
        _ticks++;
        while (_held.TryPeek(out Held first) && _ticks - first.Tick > settings.ElectionTicks)
        {
            CompleteFirst(Outcome.Failed(OutcomeKind.NotLeader, leader));
        }
    }

    public void RefuseAll(OutcomeKind kind)
    {
        while (_held.Count > 0)
        {
            CompleteFirst(Outcome.Failed(kind));
        }
    }

    private void CompleteFirst(Outcome outcome)
    {
        Held first = _held.Dequeue();
        _bytes -= first.Outcome.Result.Length;
        LastIndex = _held.Count == 0 ? 0 : LastIndex;
        if (first.Round != ReadRound.OfChanges)
        {
            inbox.QueryDone();
        }

        first.Completed(outcome);
    }
}
