using System.Collections.Immutable;
using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Histories;
using Lattice.Core.Log;
using Lattice.Core.Maintenance;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Core.Wire;
using Lattice.Grains.Requests;

namespace Lattice.Core.Replay;

/// <summary>
/// Turns the state of a standby into that of a node, without a copy. Every participant of the promotion applies the same two entries to
/// each group: a recovery that makes the participants its voters, and the change of what names the primary's machines. Each step can be
/// repeated after a crash.
/// </summary>
/// <param name="history">The history that the promotion has begun.</param>
/// <param name="nodes">All nodes of the new cluster. Those that take no part join like new ones.</param>
public sealed class Takeover(History history, IReadOnlyList<int> nodes)
{
    private Branch Promotion => history.Branches[^1];

    /// <param name="keys">The records of the data groups that may name lost machines.</param>
    /// <param name="rewrite">Returns the new value of such a record; null to keep it.</param>
    public void Apply(FollowedState followed, IReadOnlyList<byte[]> keys, Func<ReadOnlySpan<byte>, byte[]?> rewrite)
    {
        StateMachine system = followed.States.First();
        int level = followed.Level;
        byte[] members = ConfigurationCodec.Encode(MembersAfter(system.Configuration), true, recoveredAtUs: Promotion.BeganMs * 1000);
        foreach (StateMachine state in followed.States)
        {
            (ulong index, ulong term) = Promotion.PointOf(state.Group)!.Last;
            if (state.Applied.Index == index)
            {
                state.Apply([new Entry(index + 1, term + 1, EntryKind.Configuration, members)]);
            }

            if (state.Applied.Index == index + 1)
            {
                IEnumerable<Command> changes = state == system ? ForgetNodes(system) : Rewrite(state, keys, rewrite);
                ReadOnlyMemory<byte>[] batches = [.. changes.Select(command => WriteBatch.Encode([command]))];
                state.Apply([new Entry(index + 2, term + 1, EntryKind.Command, EntryPayload.Encode(state.ClockMs, batches, level))]);
            }
        }

        followed.Flush();
    }

    /// <summary>Gives a data directory with that state an empty log, and the identity of a participant.</summary>
    public void WriteIdentity(NodeCoreOptions options, IDisk disk, ulong clusterId)
    {
        ulong incarnation = Promotion.Participants.Single(member => member.Node == options.Node).Incarnation;
        StartupIdentity.MarkLog(options, disk, incarnation);
        using (var log = WriteAheadLog.Open(disk, StartupIdentity.LogDirectory(options), options.Log with { NewLogId = incarnation }))
        {
            log.Flush();
            log.Sync();
        }

        new HistoryFile(incarnation, history, Successor: null, Replaced: []).Save(disk, options.DataDirectory);
        new NodeIdentity
        {
            Node = options.Node,
            Incarnation = incarnation,
            ClusterId = clusterId,
            ClusterName = options.ClusterName,
            History = history.Id,
        }.Save(disk, options.DataDirectory);
    }

    private static IEnumerable<Command> Rewrite(
        StateMachine state,
        IReadOnlyList<byte[]> keys,
        Func<ReadOnlySpan<byte>, byte[]?> rewrite
    ) =>
        from key in keys.OrderBy(Convert.ToHexString, StringComparer.Ordinal)
        let changed = rewrite(state.Get(key))
        where changed is not null
        select SystemRecordBatch.Change(key, changed);

    /// <summary>Every node has all groups. With <c>replicas</c>, the balancer then removes the surplus ones.</summary>
    private IEnumerable<Command> ForgetNodes(StateMachine system)
    {
        SystemCatalog catalog = SystemCatalog.Decode(system.Get(SystemCatalog.Key));
        catalog = catalog with { Groups = [.. catalog.Groups.Select(group => group with { Nodes = [] })] };
        catalog = catalog.Replicas == 0 ? catalog : catalog.WithReplicas(catalog.Replicas, nodes);
        return SnapshotShare
            .NodeRecords.Select(key => SystemRecordBatch.Change(key, value: null))
            .Append(SystemRecordBatch.Change(Encoding.UTF8.GetBytes(SystemCatalog.Key), catalog.Encode()));
    }

    private Configuration MembersAfter(Configuration former)
    {
        Dictionary<int, ulong> voters = Promotion.Participants.ToDictionary(member => member.Node, member => member.Incarnation);
        return new Configuration
        {
            ClusterId = former.ClusterId,
            Voters = [.. voters.Keys],
            Learners = [.. nodes.Except(voters.Keys)],
            Incarnations = nodes.ToImmutableSortedDictionary(node => node, node => voters.GetValueOrDefault(node)),
            Removed = former.Removed.Union(former.Incarnations.Keys).Except(nodes),
        };
    }
}
