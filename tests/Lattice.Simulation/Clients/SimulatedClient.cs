using System.Globalization;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Clients;

/// <summary>
/// A client with its own encoder. Like the client library, it calls any node, follows leader hints and retries on another node
/// after a timeout, with the same sequence numbers. It records every result.
/// </summary>
internal sealed class SimulatedClient : IClient
{
    private readonly int _id;
    private readonly UInt128 _firstSession;
    private readonly Dictionary<uint, UInt128> _sessions = [];
    private readonly ResultRecorder _results;
    private readonly Workload _workload;
    private readonly SeededRandom _random;
    private readonly CommandMix _mix;
    private readonly Dictionary<uint, int> _leaders = [];
    private readonly SortedSet<ulong> _outstanding = [];
    private ulong _sequence;
    private int _labels;

    public SimulatedClient(int id, Workload workload, SeededRandom random)
    {
        _id = id;
        _workload = workload;
        _random = random;
        _firstSession = NewSession(applied: 0);
        _mix = new CommandMix(id, workload.Keys, workload.Options, random);
        _results = new ResultRecorder(id, workload, _mix);
    }

    public int Working { get; private set; }

    public IEnumerable<string> InFlight => _calls.Select(c => c.ToString());

    private readonly HashSet<PendingCall> _calls = [];

    public SeenRecord LastSeen(string key) => _mix.LastSeen(key);

    public void Start()
    {
        for (; Working < _workload.Options.Lanes; Working++)
        {
            Think();
        }
    }

    /// <summary>Reads all keys of a unit once, linearizably, at the end of a run.</summary>
    public void ReadAll(uint unit)
    {
        Working++;
        Begin(
            new PendingCall(unit, CallKind.LinearizableQuery, Label())
            {
                Queries = [.. _workload.Keys.Of(unit).All.Select(key => new Query(key))],
                RetriesForever = true,
                Last = true,
            }
        );
    }

    private void Think() => _workload.Clock.After(_workload.PauseLeft + _random.Exponential(_workload.Options.ThinkTime), Next);

    private void Next()
    {
        int size = _random.Between(1, _workload.Options.BatchSize);
        size = _workload.TakeOperations(size);
        if (size == 0)
        {
            Working--;
            return;
        }

        uint unit = _random.Pick(_workload.Keys.Units);
        if (_random.Chance(_workload.Options.Reads))
        {
            bool local = _random.Chance(_workload.Options.LocalReads);
            Begin(
                new PendingCall(unit, local ? CallKind.LocalQuery : CallKind.LinearizableQuery, Label())
                {
                    Queries =
                        size > 1 && _random.Chance(0.4)
                            ? _mix.PairQuery(unit)
                            : [.. Enumerable.Range(0, size).Select(_ => _mix.NextQuery(unit))],
                    RetriesForever = !local,
                }
            );
            return;
        }

        bool session = !_random.Chance(_workload.Options.Sessionless);
        List<Command> commands = [];
        for (int i = 0; i < size; i++)
        {
            Command command = _mix.NextCommand(unit);
            if (session)
            {
                command = command with { Sequence = ++_sequence };
                _outstanding.Add(_sequence);
            }

            commands.Add(command);
        }

        Begin(
            new PendingCall(unit, CallKind.Write, Label())
            {
                Commands = commands,
                Session = session,
                RetriesForever = session && !_random.Chance(_workload.Options.AbandonedWrites),
            }
        );
    }

    private void Begin(PendingCall call)
    {
        call.Invoked = _workload.Clock.Now;
        _calls.Add(call);
        _workload.Trace.Line(0, $"client {_id} calls {call}");
        Attempt(call);
    }

    private void Attempt(PendingCall call)
    {
        call.Attempts++;

        // If the outcome of a write is unknown, only the same group knows it.
        bool isBound = call.Kind == CallKind.Write && call.Group != 0;
        call.Group = isBound ? call.Group : _workload.Cluster.GroupOf(call.Unit);
        call.SessionId = call.OpensSession ? SessionOf(call.Group) : call.SessionId;
        IReadOnlyList<int> gateways = _workload.Cluster.Gateways;
        int node =
            call.Attempts % 3 != 0 && _leaders.TryGetValue(call.Group, out int leader) && leader != 0 && gateways.Contains(leader)
                ? leader
                : _random.Pick(gateways);
        CallKind kind = call.OpensSession ? CallKind.LinearizableQuery : call.Kind;
        byte[] payload =
            kind == CallKind.Write
                ? WireFormat.Write(call.SessionId, _outstanding.Count > 0 ? _outstanding.Min : _sequence + 1, call.Commands)
                : WireFormat.Write(
                    call.Queries,
                    call.Queries.Any(query => query.To is not null) ? _workload.Cluster.SlotsOf(call.Group) : null
                );
        VirtualClock.ScheduledEvent timeout = _workload.Clock.After(_workload.Options.AttemptTimeout, () =>
            Answer(call, node, new Reply(ReplyStatus.Unknown))
        );
        _workload.Cluster.Call(node, kind, call.Group, payload, reply =>
        {
            if (timeout.Action is not null)
            {
                timeout.Cancel();
                Answer(call, node, reply);
            }
        });
    }

    private void Answer(PendingCall call, int node, Reply reply)
    {
        _leaders[call.Group] =
            reply.Leader != 0 ? reply.Leader
            : reply.Status == ReplyStatus.Ok ? node
            : 0;
        if (reply.Status != ReplyStatus.Ok)
        {
            _workload.Coverage.Count($"client: {reply.Status} answers");
            call.HasUnknownOutcome |= reply.Status == ReplyStatus.Unknown && !call.OpensSession;
            Retry(call, reply);
            return;
        }

        if (call.OpensSession)
        {
            _sessions[call.Group] = NewSession(WireFormat.ReadQueryResults(reply.Payload.Span, []).AppliedIndex);
            Attempt(call);
            return;
        }

        switch (RejectionOf(call, reply.Payload.Span))
        {
            case WireFormat.WrongGroup:
                // A group that has given up the slots executes no earlier attempt either.
                _workload.Coverage.Count("client: answers that the slots have moved");
                (call.HasUnknownOutcome, call.Group, call.SessionId) = (false, 0, 0);
                Retry(call, reply);
                break;
            case WireFormat.SessionForgotten when _workload.SessionsExpire:
                _workload.Coverage.Count("client: sessions expired");
                _sessions[call.Group] = SessionOf(call.Group) == call.SessionId ? 0 : SessionOf(call.Group);
                call.SessionId = 0;
                Retry(call, reply);
                break;
            default:
                End(call);
                Complete(call, node, reply.Payload.Span);
                break;
        }
    }

    private void Retry(PendingCall call, Reply reply)
    {
        bool repeatable = call.Kind != CallKind.Write || call.SessionId != 0 || !call.HasUnknownOutcome;
        if (!repeatable || (!call.RetriesForever && call.Attempts >= 4))
        {
            End(call);
            Abandon(call);
            return;
        }

        long pause =
            reply.Status == ReplyStatus.NotLeader && reply.Leader != 0 && call.Attempts % 3 != 2
                ? 0
                : _random.Between(2L, Math.Min(200L, 10L * call.Attempts)) * VirtualClock.Millisecond;
        _workload.Clock.After(pause, () => Attempt(call));
    }

    /// <summary>The session with a group; 0: it has expired.</summary>
    private UInt128 SessionOf(uint group) => _sessions.GetValueOrDefault(group, _firstSession);

    private UInt128 NewSession(ulong applied) => new(upper: _random.NextUInt64() | 1, lower: applied);

    /// <summary>The reason for which the group rejected the whole call; 0: none.</summary>
    private static int RejectionOf(PendingCall call, ReadOnlySpan<byte> payload)
    {
        if (call.Kind != CallKind.Write)
        {
            return WireFormat.ReadQueryResults(payload, call.Queries).Code;
        }

        IReadOnlyList<CommandResult> results = WireFormat.ReadWriteResults(payload);
        return results.Count > 0 && results.All(r => r.Code == results[0].Code) ? results[0].Code : 0;
    }

    private void Abandon(PendingCall call)
    {
        _workload.Trace.Line(0, $"client {_id} abandons {call}");
        if (call.Kind == CallKind.Write && call.HasUnknownOutcome)
        {
            _workload.Coverage.Count("client: unknown outcomes");
            for (int i = 0; i < call.Commands.Count; i++)
            {
                _workload.History.RecordUnknown(call.LabelOf(i), call.Commands[i], call.Invoked);
            }
        }

        Think();
    }

    private void End(PendingCall call)
    {
        _calls.Remove(call);
        foreach (Command command in call.Commands)
        {
            _outstanding.Remove(command.Sequence);
        }
    }

    private void Complete(PendingCall call, int node, ReadOnlySpan<byte> payload)
    {
        if (call.Attempts > 1)
        {
            _workload.Coverage.Count("client: answered after a retry");
        }

        if (call.Kind == CallKind.Write)
        {
            _results.RecordWrite(call, node, WireFormat.ReadWriteResults(payload));
        }
        else
        {
            _results.RecordQuery(call, node, WireFormat.ReadQueryResults(payload, call.Queries));
        }

        if (call.Last)
        {
            Working--;
        }
        else
        {
            Think();
        }
    }

    private string Label() => string.Create(CultureInfo.InvariantCulture, $"c{_id}.{++_labels}");
}
