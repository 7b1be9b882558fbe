using System.Collections.Immutable;
using Lattice.Core.Consensus;
using Lattice.Grains;
using Lattice.Protocol.Peers;

namespace Lattice.Cluster.Tests.Verification;

/// <summary>Three replicas as a verifier sees them; a letter stands for a state.</summary>
internal sealed class ReplicaSamples : IGroupCalls
{
    private readonly Dictionary<int, ReplicaSample> _replicas = [];
    private readonly Dictionary<int, char> _letters = [];

    public ReplicaSamples()
    {
        foreach (int node in (int[])[1, 2, 3])
        {
            SetReplica(node, 'a');
        }
    }

    public static DateTimeOffset Start { get; } = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>The last entry of all replicas.</summary>
    public ulong Last { get; set; } = 100;

    public Lattice.Core.Consensus.Configuration Members { get; set; } =
        new()
        {
            ClusterId = 1,
            Voters = [1, 2, 3],
            Incarnations = ImmutableSortedDictionary<int, ulong>.Empty.Add(1, 11).Add(2, 12).Add(3, 13),
        };

    /// <summary>Sets the state and the status of a node's replica.</summary>
    public void SetReplica(int node, char letter, string state = "Agrees", DateTimeOffset? startedAt = null, params Incident[] halts)
    {
        _letters[node] = letter;
        _replicas[node] = new ReplicaSample
        {
            Node = node,
            Incarnation = (ulong)(10 + node),
            ProcessStartedAt = startedAt ?? Start,
            State = state,
            Halts = halts,
        };
    }

    /// <summary>Stops a node's replies.</summary>
    public void IsDown(int node) => _replicas.Remove(node);

    /// <summary>The number of a verifier's requests.</summary>
    public int Questions { get; set; }

    public ValueTask<IReadOnlyList<ReplicaSample>> GetStatus() => GetDigests(index: 0);

    public ValueTask<IReadOnlyList<ReplicaSample>> GetDigests(ulong index)
    {
        Questions++;
        return new(SamplesAt(index));
    }

    public ValueTask<bool> TransferLeadership(int leader, int to) => throw new NotSupportedException();

    public ValueTask<bool> ChangeMembers(int leader, MembershipStep change, int node, ulong incarnation) =>
        throw new NotSupportedException();

    private ReplicaSample[] SamplesAt(ulong index) =>
        [
            .. _replicas.Values.Select(r =>
                r with
                {
                    Members = ConfigurationCodec.Encode(Members),
                    First = 1,
                    Last = Last,
                    Index = index,
                    Digest = index == 0 ? "" : $"{(int)_letters[r.Node]:x32}",
                }
            ),
        ];

    /// <summary>The incident that a halting node reports.</summary>
    public static Incident Halt(int node, DateTimeOffset? processStartedAt = null) =>
        new()
        {
            Id = $"report-of-node{node}",
            At = Start.AddMinutes(1),
            Group = 1,
            Kind = IncidentKind.Halt,
            Nodes = [node],
            Class = "memory-corruption",
            Report = "/data/divergence-report.json",
            ProcessStartedAt = processStartedAt ?? Start,
        };
}
