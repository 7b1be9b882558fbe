using Lattice.Core.Consensus;

namespace Lattice.Core.Tests.Consensus.Cluster;

/// <summary>Replicas and the network between them; messages wait until a test delivers them.</summary>
internal sealed class InProcessCluster
{
    private readonly Dictionary<ulong, SnapshotMetadata> _streams = [];
    private TestHistories _histories = new();
    private ulong _lastStream;

    public SortedDictionary<int, TestReplica> Replicas { get; } = [];

    public List<Message> InFlight { get; } = [];

    /// <summary>Pairs of nodes that cannot communicate.</summary>
    public HashSet<(int, int)> Cuts { get; } = [];

    /// <summary>Precedes the replicas of another cluster.</summary>
    public void ForgetHistories() => _histories = new TestHistories();

    public TestReplica Add(TestReplica replica)
    {
        Replicas[replica.Node] = replica;
        replica.Histories = _histories;
        replica.Send = message => Post(replica, message);
        return replica;
    }

    public bool IsCut(int a, int b) => Cuts.Contains((Math.Min(a, b), Math.Max(a, b)));

    public void Cut(int a, int b) => Cuts.Add((Math.Min(a, b), Math.Max(a, b)));

    /// <summary>Delivers a message if its receiver is running and reachable.</summary>
    public void Deliver(Message message)
    {
        if (IsCut(message.From, message.To) || !Replicas.TryGetValue(message.To, out TestReplica? replica) || !replica.IsUp)
        {
            return;
        }

        var sender = new Member(message.From, message.FromIncarnation);
        if (!_histories.Admit(sender, replica.Member, message.Kind))
        {
            StopIfEnded(replica, by: sender);
            StopIfEnded(Replicas[message.From], by: replica.Member);
            return;
        }

        switch (message.Kind)
        {
            case MessageKind.SnapshotChunk:
                TakeSnapshot(replica, message);
                break;
            case MessageKind.SnapshotChunkReply:
                replica.Raft.ReportSnapshot(message.From, !message.Reject);
                break;
            default:
                replica.Raft.Step(message);
                break;
        }
    }

    private void StopIfEnded(TestReplica replica, Member by)
    {
        if (replica.IsUp && _histories.IsEndedBy(replica.Member, by))
        {
            replica.Report($"{replica.Node} stops, because its history has ended");
            replica.Crash();
        }
    }

    private void Post(TestReplica from, Message message)
    {
        if (from.Raft.Role == RaftRole.Leader)
        {
            _histories.Found(from.Member);
        }

        if (message.Kind != MessageKind.Snapshot)
        {
            InFlight.Add(message);
            return;
        }

        // One message represents all chunks of the stream.
        _streams[++_lastStream] = new SnapshotMetadata(from.Applied, from.Configuration);
        InFlight.Add(message with { Kind = MessageKind.SnapshotChunk, Context = _lastStream, Index = from.Applied.Index });
    }

    private void TakeSnapshot(TestReplica replica, Message chunk)
    {
        if (chunk.Term < replica.Raft.Term)
        {
            return;
        }

        bool installed = replica.Install(_streams[chunk.Context]);
        InFlight.Add(
            new Message
            {
                Kind = MessageKind.SnapshotChunkReply,
                From = replica.Node,
                To = chunk.From,
                Context = chunk.Context,
                Reject = !installed,
            }
        );
    }
}
