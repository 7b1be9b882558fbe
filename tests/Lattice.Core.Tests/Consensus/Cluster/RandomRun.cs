using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Lattice.Core.Consensus;

namespace Lattice.Core.Tests.Consensus.Cluster;

/// <summary>
/// A random test run: messages are lost, duplicated and reordered; nodes crash, lose their disk, are partitioned and change their
/// roles. Then all faults are healed, and the replicas must converge to equal logs. The seed decides everything.
/// </summary>
internal sealed class RandomRun
{
    private const int MaxInFlight = 400;

    private readonly Random _random;
    private readonly InProcessCluster _cluster = new();
    private readonly ProtocolChecker _checker = new();
    private readonly int[] _nodes;
    private readonly bool _founding;
    private readonly bool _leases;
    private readonly int _calm;
    private readonly int _rest;
    private int _wipedNode;
    private int _stopped;
    private int _stoppedSteps;
    private ulong _lastIncarnation = 1000;
    private ulong _lastContext;
    private int _proposals;

    public RandomRun(int seed)
    {
        _random = new Random(seed);
        _rest = 1 + (seed & 3);
        _nodes = [.. Enumerable.Range(1, _random.Next(3) == 0 ? 5 : 3)];
        _founding = _random.Next(4) == 0;
        _leases = _random.Next(4) == 0;
        _calm = _random.Next(3) switch
        {
            0 => 1,
            1 => 5,
            _ => 20,
        };
        var configuration = new Configuration
        {
            ClusterId = 7,
            Voters = [.. _nodes],
            Incarnations = Configuration.Empty.Incarnations.AddRange(_nodes.Select(node => KeyValuePair.Create(node, (ulong)node))),
        };
        foreach (int node in _nodes)
        {
            TestReplica replica = _cluster.Add(new TestReplica(node, (ulong)node, Configure));
            replica.Report = Note;
            replica.OnApplied = entry => _checker.Applied(replica, entry);
            replica.OnJoinRequest = member => TakeIn(replica, member);
            if (!_founding)
            {
                replica.Seed(new LogPosition(1, 1), configuration);
            }

            Start(replica);
        }
    }

    public ulong Committed => _checker.Committed;

    public int AnsweredReads => _checker.AnsweredReads;

    /// <summary>The events, if <see cref="IsTracing"/> is set.</summary>
    public List<string> Trace { get; } = [];

    public bool IsTracing { get; init; }

    public void InjectFaults(int steps)
    {
        for (int i = 0; i < steps; i++)
        {
            Step();
        }
    }

    /// <summary>Heals all faults; the cluster must then commit a write and replicate it to all members.</summary>
    public void Heal()
    {
        _cluster.Cuts.Clear();
        foreach (TestReplica replica in _cluster.Replicas.Values.Where(replica => !replica.IsUp))
        {
            Start(replica);
        }

        bool proposed = false;
        ulong wanted = 0;
        for (int tick = 0; tick < 3000; tick++)
        {
            foreach (TestReplica replica in _cluster.Replicas.Values)
            {
                replica.Raft.Tick();
            }

            Settle();
            TestReplica? leader = _cluster.Replicas.Values.FirstOrDefault(replica => replica.Raft.Role == RaftRole.Leader);
            if (leader is null)
            {
                continue;
            }

            PromoteLearners(leader);
            if (!proposed && leader.Raft.Propose(Payload(), out LogPosition position) == ProposalStatus.Accepted)
            {
                proposed = true;
                wanted = position.Index;
            }

            if (
                proposed
                && leader.Raft.Configuration.Voters.Count == _nodes.Length
                && !leader.Raft.Configuration.IsJoint
                && _cluster.Replicas.Values.All(replica =>
                    replica.Applied.Index >= wanted && replica.Raft.Role is RaftRole.Leader or RaftRole.Follower
                )
            )
            {
                return;
            }

            proposed &= leader.Raft.LastIndex >= wanted;
        }

        throw new InvalidOperationException(
            "the cluster does not recover: "
                + string.Join(
                    "; ",
                    _cluster.Replicas.Values.Select(replica =>
                        $"{replica.Node}/{replica.Incarnation} {replica.Raft.Role} term {replica.Raft.Term} leader "
                        + $"{replica.Raft.Leader} last {replica.Raft.LastIndex} commit {replica.Raft.Commit} applied "
                        + $"{replica.Applied.Index} {Describe.Configuration(replica.Raft.Configuration)} "
                        + $"{string.Join(' ', replica.Raft.Progress)}"
                    )
                )
        );
    }

    private void Step()
    {
        TestReplica replica = _cluster.Replicas[_nodes[_random.Next(_nodes.Length)]];
        int dice = _random.Next(1000);
        _stopped = _stoppedSteps-- > 0 ? _stopped : 0;
        if (_stopped != 0 && _random.Next(20) == 0 && _cluster.Replicas[_stopped].IsUp)
        {
            Read(_cluster.Replicas[_stopped]);
            Execute(_cluster.Replicas[_stopped]);
        }

        if (!replica.IsUp)
        {
            if (dice < 50)
            {
                Start(replica);
            }

            return;
        }

        switch (dice)
        {
            case < 420:
                DeliverSome();
                break;
            case < 600:
                Tick(replica);
                break;
            case < 720:
                Execute(replica);
                break;
            case < 850:
                replica.SyncOne();
                break;
            case < 920:
                _proposals += replica.Raft.Propose(Payload(), out _) == ProposalStatus.Accepted ? 1 : 0;
                break;
            case < 945:
                Read(replica);
                break;
            default:
                if (_random.Next(_calm) == 0)
                {
                    Disturb(replica, dice);
                }

                break;
        }

        Check(replica);
        PromoteLearners(replica);
    }

    private void Disturb(TestReplica replica, int dice)
    {
        switch (dice)
        {
            case < 953:
                Note($"{replica.Node} crashes");
                replica.Crash();
                break;
            case < 956:
                _cluster.Cut(replica.Node, _nodes[_random.Next(_nodes.Length)]);
                break;
            case < 958:
                foreach (int other in _nodes)
                {
                    _cluster.Cut(replica.Node, other);
                }

                break;
            case < 960:
                // Pauses the process, or only its clock: the others may elect a new leader that it does not know of.
                _stopped = replica.Raft.Leader != 0 ? replica.Raft.Leader : replica.Node;
                _stoppedSteps = _random.Next(100, 1500);
                break;
            case < 972:
                if (_random.Next(3) == 0)
                {
                    _cluster.Cuts.Clear();
                }

                break;
            case < 980:
                replica.Flush();
                if (
                    _random.Next(2) == 0
                    && replica.Durable.Position.Index > replica.Log.FirstIndex + 2
                    && replica.Durable.Position.Index <= replica.Raft.PersistedIndex
                )
                {
                    replica.Log.Compact(replica.Durable.Position.Index - (ulong)_random.Next(3));
                }

                break;
            case < 985:
                replica.Raft.TransferLeadership(_nodes[_random.Next(_nodes.Length)]);
                break;
            case < 988:
                replica.Raft.ReportPeerDown(_nodes[_random.Next(_nodes.Length)]);
                break;
            case < 990:
                replica.Raft.Campaign();
                break;
            case < 994:
                DemoteSome(replica);
                break;
            case < 996:
                Wipe(replica);
                break;
            default:
                replica.Raft.ReportUnreachable(_nodes[_random.Next(_nodes.Length)]);
                break;
        }
    }

    private void Tick(TestReplica replica)
    {
        if (!_leases)
        {
            if (replica.Node != _stopped)
            {
                replica.Raft.Tick();
            }
        }
        else if (_random.Next(_nodes.Length) == 0)
        {
            // Leases require clocks that run at the same rate.
            foreach (TestReplica other in _cluster.Replicas.Values.Where(other => other.IsUp))
            {
                other.Raft.Tick();
            }
        }
    }

    private void DeliverSome()
    {
        for (int i = _random.Next(1, 4); i > 0 && _cluster.InFlight.Count > 0; i--)
        {
            int place = _random.Next(Math.Min(_cluster.InFlight.Count, 12));
            Message message = _cluster.InFlight[place];
            if (_random.Next(50) != 0)
            {
                _cluster.InFlight.RemoveAt(place);
            }

            if (_random.Next(25) != 0)
            {
                Note(IsTracing ? Describe.Message(message) : string.Empty);
                _cluster.Deliver(message);
                if (_cluster.Replicas.TryGetValue(message.To, out TestReplica? to))
                {
                    Check(to);
                }
            }
        }

        if (_cluster.InFlight.Count > MaxInFlight)
        {
            _cluster.InFlight.RemoveRange(0, MaxInFlight / 2);
        }
    }

    private void Execute(TestReplica replica)
    {
        ulong before = Math.Min(replica.Log.LastIndex, replica.Raft.Commit) + 1;
        if (replica.Execute())
        {
            Note(
                $"{replica.Node}/{replica.Incarnation} {replica.Raft.Role} term {replica.Raft.Term} log "
                    + $"{replica.Log.Compacted.Index} to {replica.Log.LastIndex} persisted "
                    + $"{replica.Raft.PersistedIndex} commit {replica.Raft.Commit}"
            );
            Check(replica, before);
        }
    }

    private void Check(TestReplica replica, ulong from = ulong.MaxValue)
    {
        if (replica.IsUp)
        {
            _checker.Check(replica, from);
            _checker.CheckReads(replica);
        }
    }

    private void Read(TestReplica replica)
    {
        _checker.ReadBegan(replica, ++_lastContext);
        replica.Raft.ReadIndex(_lastContext);
    }

    /// <summary>
    /// Wipes one disk at a time, the next only when the first node votes again: Raft guarantees nothing if a majority loses its
    /// disks.
    /// </summary>
    private void Wipe(TestReplica replica)
    {
        if (
            !_cluster.Replicas.Values.Any(other =>
                other != replica
                && other.IsUp
                && other.Raft.PersistedIndex >= _checker.Committed
                && other.Applied.Index + 20 >= _checker.Committed
            )
        )
        {
            // With a single voter, no other node may hold the committed entries.
            return;
        }

        if (_wipedNode != 0 ? !IsAccepted(_cluster.Replicas[_wipedNode]) : _founding && !_cluster.Replicas.Values.All(IsAccepted))
        {
            return;
        }

        if (
            _cluster.Replicas.Values.Any(other =>
                other.IsUp && other.Raft.Configuration.Voters is { Count: 2 } voters && voters.Contains(replica.Node)
            )
        )
        {
            // With two voters, after the third was demoted, both are needed.
            return;
        }

        _wipedNode = replica.Node;
        replica.Replace(++_lastIncarnation, null);
        Note($"{replica.Node} is wiped, now incarnation {_lastIncarnation}");
        Start(replica);
    }

    /// <summary>Whether all replicas know that the new incarnation votes, so that nothing depends on the lost one.</summary>
    private bool IsAccepted(TestReplica wiped) =>
        _cluster.Replicas.Values.All(replica =>
            replica.IsUp
            && replica.Raft.Configuration.Accepts(wiped.Node, wiped.Incarnation)
            && replica.Raft.Configuration.Voters.Count == _nodes.Length
            && replica.Raft.PersistedIndex >= _checker.Committed
        );

    private void DemoteSome(TestReplica replica)
    {
        Configuration configuration = replica.Raft.Configuration;
        ImmutableArray<MemberChange> changes =
        [
            .. configuration
                .Voters.OrderBy(_ => _random.Next())
                .Take(_random.Next(1, _nodes.Length - 1))
                .Where(node => configuration.IncarnationOf(node) != 0)
                .Select(node => new MemberChange(MemberChangeKind.Learner, node, configuration.IncarnationOf(node))),
        ];
        if (changes.Length > 0)
        {
            replica.Raft.ProposeConfiguration(new ConfigurationChange(changes), out _);
        }
    }

    private static void TakeIn(TestReplica replica, Member member)
    {
        if (replica.IsUp && ConfigurationChange.NextStepToAdd(replica.Raft.Configuration, member) is { } change)
        {
            replica.Raft.ProposeConfiguration(change, out _);
        }
    }

    /// <summary>Promotes learners that have caught up, like a leader's host.</summary>
    private void PromoteLearners(TestReplica replica)
    {
        if (!replica.IsUp || replica.Raft.Role != RaftRole.Leader || _random.Next(20) != 0)
        {
            return;
        }

        foreach (PeerProgress peer in replica.Raft.Progress)
        {
            if (
                peer.State == ProgressState.Snapshot
                && !_cluster.InFlight.Exists(message => message.Kind is MessageKind.SnapshotChunk or MessageKind.SnapshotChunkReply)
            )
            {
                // The snapshot stream was lost.
                replica.Raft.ReportSnapshot(peer.Node, false);
            }
        }

        foreach (PeerProgress peer in replica.Raft.Progress)
        {
            if (
                replica.Raft.Configuration.Learners.Contains(peer.Node)
                && peer.Incarnation != 0
                && peer.RecentActive
                && peer.Match >= replica.Raft.Commit
            )
            {
                replica.Raft.ProposeConfiguration(ConfigurationChange.Voter(peer.Node, peer.Incarnation), out _);
                return;
            }
        }
    }

    private void Note(string line)
    {
        if (IsTracing)
        {
            Trace.Add(line);
        }
    }

    private void Start(TestReplica replica) => replica.Start(mayFound: _founding, _nodes);

    private void Settle()
    {
        for (int round = 0; round < 200; round++)
        {
            bool busy = false;
            foreach (TestReplica replica in _cluster.Replicas.Values)
            {
                while (replica.Raft.HasReady)
                {
                    Execute(replica);
                    busy = true;
                }

                while (replica.SyncOne())
                {
                    busy = true;
                }

                Check(replica);
            }

            Message[] delivered = [.. _cluster.InFlight];
            _cluster.InFlight.Clear();
            foreach (Message message in delivered)
            {
                _cluster.Deliver(message);
            }

            if (!busy && delivered.Length == 0)
            {
                return;
            }
        }

        throw new InvalidOperationException("the replicas talk for ever");
    }

    private byte[] Payload() => Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"p{++_proposals}"));

    private RaftOptions Configure(RaftOptions options) =>
        options with
        {
            Random = new Random(_random.Next()),
            ElectionTicks = 6,
            MaxEntriesPerAppend = 3,
            MaxInflightAppends = 4,
            MaxCommittedBytes = 200,
            LeaseReads = _leases,
            QuiescentTicks = _rest,
        };
}
