using Lattice.Core.Consensus;
using Lattice.Core.State;
using Lattice.Protocol.Changes;

namespace Lattice.Core.Replication;

/// <summary>
/// Linearizable reads of a group on one replica. Reads that arrive just after a read index request share the next one. Once the
/// read index is applied, this replica executes all reads of the request, as many at a time as a <see cref="TimeSlice"/> allows.
/// The results leave when another replica has confirmed the state (<see cref="HeldResults"/>).
/// </summary>
internal sealed class QueryQueue(
    ReplicaSettings settings,
    ReplicaInbox inbox,
    TimeProvider time,
    WatchQueue? watches = null,
    WaitingPages? pages = null
)
{
    private const int MaxRounds = 32;

    // Nearby nodes answer a request sooner, so their requests never overlap.
    private static readonly TimeSpan RoundInterval = TimeSpan.FromMilliseconds(4);

    private readonly Dictionary<ulong, Round> _rounds = [];
    private readonly List<(ulong Index, Round Round)> _confirmed = [];
    private readonly Queue<Query> _ready = new();
    private readonly HeldResults _held = new(settings, inbox);
    private readonly TimeSlice _slice = new(time);
    private List<Query> _waiting = [];
    private int _ticksWaited;
    private ulong _lastContext;
    private long _lastAskedAt;
    private ulong _comparedForWatches;
    private bool _isNewTurn = true;

    // The first ready query, if it was started and interrupted.
    private SuspendedQuery? _suspended;

    private sealed record Round(List<Query> Queries, ReadRound Request)
    {
        public int Age { get; set; }
    }

    /// <summary>Whether queries could be executed immediately, if the turn had not ended.</summary>
    public bool HasReady => _ready.Count > 0 && !_held.IsFull;

    /// <summary>The latest entry whose comparison a result waits for; 0: none.</summary>
    public ulong AwaitedIndex => _held.LastIndex;

    public void Add(ReadOnlyMemory<byte> batch, Action<Outcome> completed) => _waiting.Add(new Query(batch, completed));

    /// <summary>Adds a query that reads the local state, without a read index.</summary>
    public void AddLocal(ReadOnlyMemory<byte> batch, Action<Outcome> completed) => _ready.Enqueue(new Query(batch, completed));

    /// <summary>Starts a turn. Its time is measured from the first query, so every turn executes some queries.</summary>
    public void BeginTurn() => _isNewTurn = true;

    /// <summary>Requests a read index for all waiting queries, unless another request has just begun.</summary>
    /// <param name="applied">Last entry of the state.</param>
    /// <param name="compared">Last entry whose results may leave without a further comparison.</param>
    public void Ask(RaftNode node, LogPosition applied, ulong compared)
    {
        if (_waiting.Count == 0 || _rounds.Count == MaxRounds || (_rounds.Count > 0 && time.GetElapsedTime(_lastAskedAt) < RoundInterval))
        {
            return;
        }

        // The read index of a leader with a committed entry of its term will be its commit index. It executes the queries at once, so
        // that one round trip confirms both the leadership and the state. Queries for changes send their own results.
        var round = new Round(_waiting, new ReadRound());
        if (node.Role == RaftRole.Leader && applied.Term == node.Term && MustWait(node.Commit, compared) && !_waiting.Exists(IsForChanges))
        {
            _confirmed.Add((node.Commit, round));
            round = round with { Queries = [] };
        }

        ulong context = ++_lastContext;
        _rounds.Add(context, round);
        _waiting = [];
        (_ticksWaited, _lastAskedAt) = (0, time.GetTimestamp());
        node.ReadIndex(context);
    }

    /// <summary>Handles Raft's response.</summary>
    public void Confirm(ReadState state, int leader)
    {
        if (!_rounds.Remove(state.Context, out Round? round))
        {
            return;
        }

        round.Request.IsConfirmed = !state.Refused;
        if (state.Refused)
        {
            Refuse(round.Queries, OutcomeKind.NotLeader, leader);
        }
        else
        {
            _confirmed.Add((state.Index, round));
        }
    }

    /// <summary>Executes queries whose read index has been applied, until the end of the turn.</summary>
    /// <param name="compared">Last entry whose results may leave without a further comparison.</param>
    /// <param name="isLeader">A leader has sent the result of a write before the comparison, so its watches do not wait either.</param>
    public void Answer(StateMachine state, int leader, ulong compared = ulong.MaxValue, bool isLeader = false)
    {
        _comparedForWatches = isLeader ? ulong.MaxValue : compared;
        for (int i = 0; i < _confirmed.Count; i++)
        {
            (ulong index, Round round) = _confirmed[i];
            if (index <= state.Applied.Index)
            {
                _confirmed.RemoveAt(i--);
                foreach (Query query in round.Queries)
                {
                    _ready.Enqueue(query with { Round = round.Request });
                }
            }
        }

        _held.Release(compared, leader);
        watches?.Answer(leader);
        pages?.MoveDueTo(_ready);
        if (_isNewTurn && _ready.Count > 0)
        {
            _isNewTurn = false;
            _slice.Renew();
        }

        while (_ready.TryPeek(out Query next) && !_slice.IsSpent && !_held.IsFull)
        {
            if (watches is not null && IsForChanges(next))
            {
                watches.Add(next.Batch, WhenCompared(state, next.Completed), leader);
                _ready.Dequeue();
                inbox.QueryDone();
            }
            else if (
                (_suspended is null ? state.Query(next.Batch, _slice, out _suspended) : state.Resume(_suspended, _slice)) is { } answer
            )
            {
                EndPause();
                _ready.Dequeue();
                if (pages?.Keeps(next, isLeader) == true)
                {
                    continue;
                }

                var outcome = new Outcome(OutcomeKind.Done, answer, leader);
                if (next.Round is { } round && (round.IsConfirmed != true || MustWait(state.Applied.Index, compared)))
                {
                    _held.Add(round, state.Applied.Index, outcome, next.Completed);
                }
                else
                {
                    inbox.QueryDone();
                    next.Completed(outcome);
                }
            }
        }
    }

    /// <summary>
    /// Rejects queries whose read index request or response was lost. After an election timeout, the client should retry.
    /// </summary>
    public void Tick(int leader)
    {
        _held.Tick(leader);
        foreach ((ulong context, Round round) in _rounds)
        {
            if (++round.Age > settings.ElectionTicks)
            {
                _rounds.Remove(context);
                round.Request.IsConfirmed = false;
                Refuse(round.Queries, OutcomeKind.NotLeader, leader);
            }
        }

        for (int i = 0; i < _confirmed.Count; i++)
        {
            if (++_confirmed[i].Round.Age > 4 * settings.ElectionTicks)
            {
                Refuse(_confirmed[i].Round.Queries, OutcomeKind.NotLeader, leader);
                _confirmed.RemoveAt(i--);
            }
        }

        // While the replica may not serve, it requests no read index.
        _ticksWaited = _waiting.Count == 0 || _rounds.Count > 0 ? 0 : _ticksWaited + 1;
        if (_ticksWaited > settings.ElectionTicks)
        {
            Refuse(_waiting, OutcomeKind.NotLeader, leader);
            _waiting = [];
            _ticksWaited = 0;
        }
    }

    /// <summary>Rejects all queries.</summary>
    public void RefuseAll(OutcomeKind kind)
    {
        foreach (Round round in _rounds.Values)
        {
            Refuse(round.Queries, kind, 0);
        }

        foreach ((_, Round round) in _confirmed)
        {
            Refuse(round.Queries, kind, 0);
        }

        watches?.RefuseAll(kind);
        _held.RefuseAll(kind);
        Refuse(_waiting, kind, 0);
        Refuse([.. _ready, .. pages?.TakeAll() ?? []], kind, 0);
        EndPause();
        _ready.Clear();
        _rounds.Clear();
        _confirmed.Clear();
        _waiting = [];
    }

    private static bool IsForChanges(Query query) => ChangeQuery.Is(query.Batch.Span);

    // The purpose of reads by lease is to need no messages.
    private bool MustWait(ulong index, ulong compared) => compared < index && !settings.LeaseReads;

    private Action<Outcome> WhenCompared(StateMachine state, Action<Outcome> completed) =>
        outcome =>
        {
            if (outcome.Kind == OutcomeKind.Done && _comparedForWatches < state.Applied.Index)
            {
                _held.Add(ReadRound.OfChanges, state.Applied.Index, outcome, completed);
            }
            else
            {
                completed(outcome);
            }
        };

    private void EndPause()
    {
        _suspended?.Dispose();
        _suspended = null;
    }

    private void Refuse(List<Query> queries, OutcomeKind kind, int leader)
    {
        foreach (Query query in queries)
        {
            inbox.QueryDone();
            query.Completed(Outcome.Failed(kind, leader));
        }
    }
}
