using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.Log;
using Lattice.Core.State;
using Lattice.Core.Telemetry;
using Lattice.Core.Verification;

namespace Lattice.Core.Replication;

/// <summary>
/// Applies committed entries to the state. Executes them, verifies the result against the reference model and the other replicas'
/// digests, and only then commits it to the state. Retains entries that have to wait because the volume is full or the replicas
/// differ.
/// </summary>
internal sealed class EntryApplier
{
    private const int MaxBytesPerCatchUp = 4 << 20;

    // Maximum number of entries per call. If their effects are large, the state machine executes only some of them.
    private const int MaxTogether = 1024;

    private readonly RaftNode _raft;
    private readonly GroupLog _log;
    private readonly StateMachine _state;
    private readonly IReplicaContext _context;
    private readonly TimeProvider _time;
    private readonly ReplicaTrace _trace;
    private readonly ClientRequests _requests;
    private readonly ExecutionVerifier? _verifier;
    private readonly WriteTimings.Group? _timings;
    private readonly ReplicaCounters _counters;
    private readonly FaultInjection _faults;

    // Entries to apply next, executed or not, whose effects cannot be committed to the state yet. Later entries stay in the log
    // meanwhile, and not in memory.
    private IReadOnlyList<Entry>? _held;
    private ulong _handedOut;

    // The next entry, if it was executed and verified before its commit.
    private ExecutedEntries? _ahead;
    private ApplyTimes _times;

    public EntryApplier(
        ReplicaComponents components,
        ReplicaSettings settings,
        IReplicaContext context,
        TimeProvider time,
        ReplicaTrace trace,
        ReplicaCounters counters,
        Action<Message> send,
        ClientRequests requests
    )
    {
        (_raft, _log, _state) = (components.Raft, components.Log, components.State);
        _context = context;
        _time = time;
        _trace = trace;
        _requests = requests;
        _counters = counters;
        _timings = components.Timings;
        _faults = new FaultInjection(_state, _raft, trace);
        if (settings.Verify)
        {
            _verifier = new ExecutionVerifier(_state);
            Exchange = new DigestExchange(
                components.Group,
                components.Node,
                components.Incarnation,
                2 * settings.ElectionTicks,
                trace,
                send
            );
            Exchange.Begin(_state.Applied, _state.Digest, isNew: _state.Applied.Index == 0);
            RecentWrites = new RecentWrites();
        }
        else
        {
            Responder = new DigestResponder(send);
            Responder.Add(_state.Applied, _state.Digest);
        }
    }

    /// <summary>Comparison with the other replicas; null: verification is disabled.</summary>
    public DigestExchange? Exchange { get; }

    /// <summary>Answers the digest requests of other replicas; null: verification is enabled.</summary>
    public DigestResponder? Responder { get; }

    /// <summary>Recent effects, to locate a difference; null: verification is disabled.</summary>
    public RecentWrites? RecentWrites { get; }

    public FaultInjection Faults => _faults;

    /// <summary>Whether clients may read the state.</summary>
    public bool MayServe =>
        Exchange is null || Exchange.MayServe || (_raft.Role == RaftRole.Leader && Exchange.HasNoComparablePeer(_raft.Configuration));

    /// <summary>Last entry whose state another replica has confirmed. Without a limit if no replica can compare.</summary>
    public ulong ComparedIndex =>
        Exchange is { MayServe: true } && _raft.Configuration.Voters.Count > 1 ? Exchange.AgreedIndex : ulong.MaxValue;

    /// <summary>Whether the state differs from another replica's, and the difference is undecided.</summary>
    public bool IsDisputed => Exchange is { MayApply: false };

    /// <summary>Applies newly committed entries.</summary>
    public void Apply(IReadOnlyList<Entry> entries)
    {
        _handedOut = entries[^1].Index;
        if (_held is not null)
        {
            return;
        }

        ApplyAll(entries);
    }

    /// <summary>The next entry, if it may be executed before its commit.</summary>
    public Entry? NextAhead()
    {
        ulong next = _state.Applied.Index + 1;
        return
            _held is null
            && _ahead is null
            && next <= _log.LastIndex
            && _log.Entries(next, next + 1, int.MaxValue)[0] is { Kind: EntryKind.Command } entry
            ? entry
            : null;
    }

    /// <summary>
    /// Executes and verifies an entry before its commit, while the log and the followers persist it. Its effects stay invisible
    /// until the entry is applied. They are discarded if another leader replaces the entry.
    /// </summary>
    public void ExecuteAhead(Entry entry) => _ahead = ExecuteVerified([entry]);

    /// <summary>Applies the retained entries and their successors, if they no longer have to wait.</summary>
    public void ApplyHeld()
    {
        while (_held is not null && ApplyAll(_held))
        {
            ulong next = _state.Applied.Index + 1;
            _held = next <= _handedOut ? _log.Entries(next, _handedOut + 1, MaxBytesPerCatchUp) : null;
        }
    }

    /// <summary>
    /// Executes the retained entries again from the stored state, because no majority decides a difference. If the result changes
    /// and now matches another replica's, the first execution was wrong.
    /// </summary>
    /// <exception cref="StateDivergenceException">The first execution was wrong.</exception>
    public void RepeatHeld()
    {
        if (_held is not null)
        {
            CompareWithPeers(_state.ExecuteAgain(_held));
        }
    }

    /// <summary>The state was replaced by a snapshot that matches its sender's digest.</summary>
    public void StateReplaced()
    {
        _held = null;
        _ahead = null;
        _verifier?.Reset();
        Exchange?.Begin(_state.Applied, _state.Digest, isNew: true);
        Responder?.Add(_state.Applied, _state.Digest);
    }

    /// <summary>Applies the entries; false: some have to wait.</summary>
    private bool ApplyAll(IReadOnlyList<Entry> entries)
    {
        for (int done = 0; done < entries.Count; )
        {
            int more = TryApply(done == 0 && entries.Count <= MaxTogether ? entries : [.. entries.Skip(done).Take(MaxTogether)]);
            if (more == 0)
            {
                return false;
            }

            done += more;
        }

        return true;
    }

    /// <summary>
    /// Applies all or the first of the entries. An entry that was executed ahead is committed alone, and large effects limit the
    /// number of entries.
    /// </summary>
    /// <returns>Number of applied entries; 0: they have to wait.</returns>
    private int TryApply(IReadOnlyList<Entry> entries)
    {
        ExecutedEntries executed;
        long began = _time.GetTimestamp();
        _times = _times with { Began = began };
        try
        {
            _raft.Monitor.CheckEntries(entries);
            NoteConfiguration(entries);
            executed = TakeAhead(entries) ?? ExecuteVerified(entries);
            if (executed.Entries.Count < entries.Count)
            {
                entries = [.. entries.Take(executed.Entries.Count)];
                _raft.Monitor.CheckEntries(entries);
            }

            RecentWrites?.Add(executed);
            CompareWithPeers(executed);
            if (IsDisputed)
            {
                _held = entries;
                return 0;
            }

            _state.Commit(executed);
        }
        catch (DiskFullException)
        {
            // The effects stay invisible. A later tick applies the entries when there is free space. Until then, their writes
            // wait, and new writes are rejected.
            _held = entries;
            _context.StateDiskFull = true;
            return 0;
        }

        _context.StateDiskFull = false;
        _verifier?.Committed();
        _raft.Monitor.RecordExecuted(entries);
        _raft.Applied(entries[^1].Index);
        _trace.Applied(entries, _state.Configuration);
        _counters.EntriesApplied(entries.Count);
        _timings?.Applied(_time.GetElapsedTime(began));
        for (int i = 0; i < executed.Entries.Count; i++)
        {
            _requests.Applied(executed.Entries[i], _times);
        }

        if (_raft.Role == RaftRole.Leader)
        {
            Exchange?.Broadcast(entries[0].Index, _raft.Configuration);
        }

        return entries.Count;
    }

    private ExecutedEntries? TakeAhead(IReadOnlyList<Entry> entries)
    {
        if (_ahead is not { } done)
        {
            return null;
        }

        _ahead = null;
        if (done.Position == new LogPosition(entries[0].Index, entries[0].Term))
        {
            return done;
        }

        _state.DiscardExecuted();
        _verifier?.Reset();
        return null;
    }

    private ExecutedEntries ExecuteVerified(IReadOnlyList<Entry> entries)
    {
        IReadOnlyList<Entry> toExecute = _faults.BeforeExecution(entries);
        ExecutedEntries executed = _state.Execute(toExecute, _raft.ApplyConfiguration);
        _faults.AfterExecution(executed);
        Verify(executed.Entries.Count == toExecute.Count ? toExecute : [.. toExecute.Take(executed.Entries.Count)], executed);
        return executed;
    }

    private void Verify(IReadOnlyList<Entry> entries, ExecutedEntries executed)
    {
        if (_verifier is not null)
        {
            long start = _time.GetTimestamp();
            _verifier.Check(entries, executed);
            long end = _time.GetTimestamp();
            _times = _times with { VerifyBegan = start, VerifyEnded = end };
            TimeSpan took = _time.GetElapsedTime(start, end);
            _timings?.Verified(took);
            _context.Events.Verified(took);
        }
    }

    private void CompareWithPeers(ExecutedEntries executed)
    {
        for (int i = 0; i < executed.Entries.Count; i++)
        {
            AppliedEntry entry = executed.Entries[i];
            var position = new LogPosition(entry.Index, entry.Term);
            Exchange?.Check(position, entry.Digest, _raft.Configuration);
            Responder?.Add(position, entry.Digest);
        }

        Exchange?.Answer();
    }

    /// <summary>
    /// Only a committed configuration determines the cluster's identity: a bootstrap without a majority may be followed by
    /// another one. Until then, an entry in the log keeps this node from bootstrapping a cluster.
    /// </summary>
    private void NoteConfiguration(IReadOnlyList<Entry> entries)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            if (entries[i].Kind == EntryKind.Configuration)
            {
                _context.JoinedCluster(ConfigurationCodec.Decode(entries[i].Data.Span).ClusterId);
                if (ConfigurationCodec.RecoveredAt(entries[i].Data.Span) != 0)
                {
                    _context.Recovered(_state.Group);
                }
            }
        }
    }
}
