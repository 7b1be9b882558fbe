using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Startup;

namespace Lattice.Core.Histories;

/// <summary>What a node tells another one about its history and its data.</summary>
/// <param name="Own">Null: it has none yet.</param>
/// <param name="Successor">A later history that it has met.</param>
/// <param name="Replaced">The histories that it had before it was restored.</param>
/// <param name="HasVote">Whether its own log names its incarnation as a member. That is false after a restore.</param>
/// <param name="Members">The members of the cluster, as far as it knows.</param>
/// <param name="Removed">The removed ones.</param>
public sealed record HistoryReport(
    Member Sender,
    History? Own,
    History? Successor,
    ulong[] Replaced,
    bool HasVote,
    int[] Members,
    int[] Removed,
    ReportedLog[] Logs
)
{
    [JsonIgnore]
    public ulong Id => Own?.Id ?? 0;

    [JsonIgnore]
    public bool HasLeader => Array.Exists(Logs, log => log.HasLeader);

    [JsonIgnore]
    public bool IsEmpty => Array.TrueForAll(Logs, log => log.Last.Index == 0);

    internal static HistoryReport Of(NodeIdentity node, HistoryFile known, IReadOnlyList<ReplicaStatus> replicas)
    {
        Configuration cluster = replicas is [{ Group: SystemCatalog.Group } system, ..] ? system.Configuration : Configuration.Empty;
        IEnumerable<ReportedLog> logs =
            from replica in replicas
            where replica.Role != RaftRole.Removed
            let last = new LogPosition(replica.LastIndex, replica.LastTerm)
            select new ReportedLog(replica.Group, node.IncarnationIn(replica.Group), last, replica.Revision, replica.Leader != 0);
        return new HistoryReport(
            new Member(node.Node, node.Incarnation),
            known.Own,
            known.Successor,
            known.Replaced,
            cluster.Accepts(node.Node, node.IncarnationIn(SystemCatalog.Group)),
            [.. cluster.Incarnations.Keys],
            [.. cluster.Removed],
            [.. logs]
        );
    }

    /// <exception cref="MessageFormatException">The bytes are no report.</exception>
    internal static HistoryReport Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return JsonSerializer.Deserialize(bytes, HistoryJson.Default.HistoryReport) ?? throw new JsonException("It is empty.");
        }
        catch (JsonException e)
        {
            throw new MessageFormatException($"A peer's report of its history cannot be read, and is dropped: {e.Message}", e);
        }
    }

    internal byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, HistoryJson.Default.HistoryReport);

    /// <summary>
    /// Data without a history belongs to the first one of its cluster. If it has no vote, it is a backup, and any history ends it.
    /// </summary>
    public bool IsEndedBy(History other, ulong cluster) =>
        Own is null ? !HasVote || other.Ends(History.FirstOf(cluster).Id) : other.Ends(Id);

    internal ReportedLog? LogOf(uint group) => Array.Find(Logs, log => log.Group == group);
}

/// <summary>A replica in a <see cref="HistoryReport"/>.</summary>
public sealed record ReportedLog(uint Group, ulong Incarnation, LogPosition Last, ulong Revision, bool HasLeader);
