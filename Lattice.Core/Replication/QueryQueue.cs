using Lattice.Core.Consensus;
using Lattice.Core.State;
using Lattice.Protocol.Changes;

namespace Lattice.Core.Replication;

/// <summary>
/// Linearizable reads of a group on one replica. Reads that arrive during a read index request share the next request. Once the
/// read index is applied, this replica executes all reads of the request, as many at a time as a <see cref="TimeSlice"/> allows.
/// </summary>
internal sealed class QueryQueue(ReplicaSettings settings, ReplicaInbox inbox, TimeProvider time, WatchQueue? watches = null)
{
    private readonly Dictionary<ulong, Round> _rounds = [];
    private readonly List<(ulong Index, Round Round)> _confirmed = [];
    private readonly Queue<Query> _ready = new();
    private readonly TimeSlice _slice = new(time);
    private List<Query> _waiting = [];
    private int _ticksWaited;
    private ulong _lastContext;
    private bool _isNewTurn = true;

    // The first ready query, if it was started and interrupted.
    private SuspendedQuery? _suspended;

    private readonly record struct Query(ReadOnlyMemory<byte> Batch, Action<Outcome> Completed);

    private sealed record Round(List<Query> Queries)
    {
        public int Age { get; set; }
    }

    /// <summary>Whether queries could be executed immediately, if the turn had not ended.</summary>
    public bool HasReady => _ready.Count > 0;

    public void Add(ReadOnlyMemory<byte> batch, Action<Outcome> completed) => _waiting.Add(new Query(batch, completed));

    /// <summary>Adds a query that reads the local state, without a read index.</summary>
    public void AddLocal(ReadOnlyMemory<byte> batch, Action<Outcome> completed) => _ready.Enqueue(new Query(batch, completed));

    /// <summary>Starts a turn. Its time is measured from the first query, so every turn executes some queries.</summary>
    public void BeginTurn() => _isNewTurn = true;

    /// <summary>Requests a read index for all waiting queries, unless a request is in progress.</summary>
    public void Ask(RaftNode node)
    {
        if (_waiting.Count == 0 || _rounds.Count > 0)
        {
            return;
        }

        ulong context = ++_lastContext;
        _rounds.Add(context, new Round(_waiting));
        _waiting = [];
        _ticksWaited = 0;
        node.ReadIndex(context);
    }

    /// <summary>Handles Raft's response.</summary>
    public void Confirm(ReadState state, int leader)
    {
        if (!_rounds.Remove(state.Context, out Round? round))
        {
            return;
        }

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
    public void Answer(StateMachine state, int leader)
    {
        for (int i = 0; i < _confirmed.Count; i++)
        {
            (ulong index, Round round) = _confirmed[i];
            if (index <= state.Applied.Index)
            {
                _confirmed.RemoveAt(i--);
                round.Queries.ForEach(_ready.Enqueue);
            }
        }

        watches?.Answer(leader);
        if (_isNewTurn && _ready.Count > 0)
        {
            _isNewTurn = false;
            _slice.Renew();
        }

        while (_ready.TryPeek(out Query next) && !_slice.IsSpent)
        {
            if (watches is not null && ChangeQuery.Is(next.Batch.Span))
            {
                watches.Add(next.Batch, next.Completed, leader);
                _ready.Dequeue();
                inbox.QueryDone();
            }
            else if (
                (_suspended is null ? state.Query(next.Batch, _slice, out _suspended) : state.Resume(_suspended, _slice)) is { } answer
            )
            {
                EndPause();
                _ready.Dequeue();
                inbox.QueryDone();
                next.Completed(new Outcome(OutcomeKind.Done, answer, leader));
            }
        }
    }

    /// <summary>
    /// Rejects queries whose read index request or response was lost. After an election timeout, the client should retry.
    /// </summary>
    public void Tick(int leader)
    {
        foreach ((ulong context, Round round) in _rounds)
        {
            if (++round.Age > settings.ElectionTicks)
            {
                _rounds.Remove(context);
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
        Refuse(_waiting, kind, 0);
        Refuse([.. _ready], kind, 0);
        EndPause();
        _ready.Clear();
        _rounds.Clear();
        _confirmed.Clear();
        _waiting = [];
    }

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
