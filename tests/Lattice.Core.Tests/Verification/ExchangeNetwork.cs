using System.Collections.Immutable;
using Lattice.Core.Consensus;
using Lattice.Core.Tracing;
using Lattice.Core.Verification;

namespace Lattice.Core.Tests.Verification;

/// <summary>
/// The digest exchanges of a group's replicas, connected by a list of messages that tests deliver, lose or repeat. A letter
/// stands for a state: replicas with the same letter have the same digest after an entry.
/// </summary>
internal sealed class ExchangeNetwork
{
    public const int TimeoutTicks = 4;

    private readonly Dictionary<int, Replica> _replicas = [];

    public ExchangeNetwork(params int[] nodes) => Members = Voters(nodes);

    /// <summary>The configuration that every replica has applied.</summary>
    public Configuration Members { get; set; }

    /// <summary>Messages in flight.</summary>
    public List<Message> Messages { get; } = [];

    public DigestExchange this[int node] => _replicas[node].Exchange;

    private sealed record Replica(ulong Incarnation, DigestExchange Exchange)
    {
        public bool IsDown { get; set; }
    }

    public static ulong IncarnationOf(int node) => (ulong)node * 100;

    public static Configuration Voters(params int[] nodes) =>
        new()
        {
            ClusterId = 1,
            Voters = [.. nodes],
            Incarnations = nodes.ToImmutableSortedDictionary(n => n, IncarnationOf),
        };

    /// <summary>The digest for a letter and an entry.</summary>
    public static UInt128 Digest(char letter, ulong index) => ((UInt128)letter << 64) + index;

    /// <summary>Starts a replica with a state.</summary>
    public void Begin(int node, ulong applied = 0, char letter = 'a', ulong? incarnation = null)
    {
        ulong own = incarnation ?? IncarnationOf(node);
        var trace = new ReplicaTrace(new CausalTrace(node, new LamportClock(TimeProvider.System), TimeProvider.System), 7);
        var exchange = new DigestExchange(7, node, own, TimeoutTicks, trace, m =>
            Messages.Add(m with { From = node, FromIncarnation = own })
        );
        exchange.Begin(new LogPosition(applied, applied == 0 ? 0UL : 1), Digest(letter, applied), isNew: applied == 0);
        _replicas[node] = new Replica(own, exchange);
    }

    /// <summary>Starts all members with an empty state.</summary>
    public ExchangeNetwork BeginAll(ulong applied = 0)
    {
        foreach (int node in Members.Voters)
        {
            Begin(node, applied);
        }

        return this;
    }

    /// <summary>Executes entries on a node; returns whether it may commit their effects.</summary>
    public bool Execute(int node, char letter, params ulong[] entries)
    {
        DigestExchange exchange = this[node];
        foreach (ulong index in entries)
        {
            exchange.Check(new LogPosition(index, 1), Digest(letter, index), Members);
        }

        exchange.Answer();
        return exchange.MayApply;
    }

    /// <summary>Commits an entry on the leader and sends its digest to the others.</summary>
    public void CommitOnLeader(int node, char letter, params ulong[] entries)
    {
        if (Execute(node, letter, entries))
        {
            this[node].Broadcast(entries[0], Members);
        }
    }

    /// <summary>Sets whether a node is isolated: messages to it are lost.</summary>
    public void IsDown(int node, bool isDown) => _replicas[node].IsDown = isDown;

    /// <summary>Delivers all messages in flight, and those that they cause, in order.</summary>
    public void DeliverAll()
    {
        for (int delivered = 0; Messages.Count > 0; delivered++)
        {
            Assert.True(delivered < 10_000, "The replicas do not stop talking.");
            Message message = Messages[0];
            Messages.RemoveAt(0);
            Deliver(message);
        }
    }

    public void Deliver(Message message)
    {
        if (_replicas.TryGetValue(message.To, out Replica? to) && !to.IsDown && !_replicas[message.From].IsDown)
        {
            to.Exchange.Receive(message, Members);
        }
    }

    public void Tick(int node) => this[node].Tick(Members);
}
