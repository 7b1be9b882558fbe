using System.Collections.Immutable;
using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Snapshots;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Core.Storage;

namespace Lattice.Core.Maintenance;

/// <summary>
/// Writes the <see cref="SnapshotSeed"/> of one node from a snapshot of all groups. The members of each group depend only on the snapshot
/// and the list of nodes, so nodes that are restored separately agree on them.
/// </summary>
public static class SnapshotShare
{
    // These records name the former nodes. With Orleans' membership table, the new silos would join those that still run.
    internal static readonly byte[][] NodeRecords =
    [
        Encoding.UTF8.GetBytes(NodeRegistry.Key),
        Encoding.UTF8.GetBytes(LeaderPreference.Key),
        SystemCatalog.MembershipKey.ToArray(),
    ];

    /// <summary>Writes a snapshot file with the groups that a node stores.</summary>
    /// <param name="all">A snapshot of all groups.</param>
    /// <param name="node">Id of the node.</param>
    /// <param name="newMembers">The nodes of the restored cluster; null: those of the snapshot.</param>
    /// <param name="write">Appends bytes to the file.</param>
    /// <param name="copy">With new members: the result is a cluster of its own, with another name and id.</param>
    /// <exception cref="SnapshotCorruptException">The snapshot is damaged.</exception>
    public static void Write(
        SnapshotFileReader all,
        int node,
        ImmutableSortedSet<int>? newMembers,
        Action<ReadOnlySpan<byte>> write,
        ClusterCopy? copy = null
    )
    {
        SnapshotSection system = all.Sections.FirstOrDefault(section => section.Group == SystemCatalog.Group)
            ?? throw new SnapshotCorruptException("It has no system group.");
        Configuration former = all.ReadMetadata(system).Configuration;
        SystemCatalog catalog = all.Verify(system, Encoding.UTF8.GetBytes(SystemCatalog.Key)) is { } record
            ? SystemCatalog.Decode(record)
            : throw new SnapshotCorruptException("It was taken before the cluster was bootstrapped.");
        Dictionary<uint, ImmutableSortedSet<int>>? placed = newMembers is null ? null : Place(catalog, newMembers);
        Dictionary<byte[], byte[]?> changes = NodeRecords.ToDictionary(key => key, byte[]? (_) => null, ByteKeyComparer.Instance);
        SnapshotFileInfo info = all.Info;
        if (copy is not null)
        {
            info = info with { ClusterId = ClusterCopy.IdOf(former.ClusterId, copy.Name), ClusterName = copy.Name };
            changes[Encoding.UTF8.GetBytes(SystemCatalog.Key)] = (catalog with { ClusterId = info.ClusterId, Name = copy.Name }).Encode();
        }

        var file = new SnapshotFileBuilder(info, write);
        foreach (SnapshotSection section in all.Sections)
        {
            if (placed is null)
            {
                if (catalog.IsOn(section.Group, node) || all.ReadMetadata(section).Configuration.IsMember(node))
                {
                    file.Add(section, all.Blocks(section));
                }
            }
            else if (section == system)
            {
                file.Add(section, SnapshotRewrite.WithRecords(all, section, Members(newMembers!), ChangeSystemRecord));
            }
            else if (placed.TryGetValue(section.Group, out ImmutableSortedSet<int>? voters) && voters.Contains(node))
            {
                file.Add(
                    section,
                    copy is null
                        ? SnapshotRewrite.WithMembers(all, section, Members(voters))
                        : SnapshotRewrite.WithRecords(all, section, Members(voters), copy.Changes)
                );
            }
        }

        file.Finish();

        bool ChangeSystemRecord(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, out byte[]? replacement) =>
            changes.TryGetValue(key.ToArray(), out replacement);

        // No incarnation is accepted, so the first leader is elected by a recovery, which needs all nodes and skips used revisions.
        Configuration Members(ImmutableSortedSet<int> voters) =>
            new()
            {
                ClusterId = copy is null ? former.ClusterId : info.ClusterId,
                Voters = voters,
                Incarnations = voters.ToImmutableSortedDictionary(voter => voter, _ => 0UL),
                Removed = former.Removed.Union(former.Incarnations.Keys).Except(newMembers!),
            };
    }

    /// <summary>Groups stay on those of their nodes that remain. The nodes with the fewest groups get the other replicas.</summary>
    private static Dictionary<uint, ImmutableSortedSet<int>> Place(SystemCatalog catalog, ImmutableSortedSet<int> nodes)
    {
        var placed = catalog.Groups.ToDictionary(g => g.Id, g => nodes.Where(node => catalog.IsOn(g.Id, node)).ToImmutableSortedSet());
        Dictionary<int, int> load = nodes.ToDictionary(node => node, node => placed.Values.Count(voters => voters.Contains(node)));
        foreach (uint group in catalog.Groups.Select(g => g.Id))
        {
            while (placed[group].Count < Math.Clamp(catalog.Replicas, 1, nodes.Count))
            {
                int added = nodes.Except(placed[group]).MinBy(node => (load[node], node));
                placed[group] = placed[group].Add(added);
                load[added]++;
            }
        }

        return placed;
    }
}
