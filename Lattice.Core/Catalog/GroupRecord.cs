using System.Collections.Immutable;
using Lattice.Core.Consensus;

namespace Lattice.Core.Catalog;

/// <summary>A data group in the catalog.</summary>
/// <param name="Id">Number of the group, from 1.</param>
/// <param name="Founders">Initial members by node id, each with its incarnation; 0: none accepted yet.</param>
public sealed record GroupRecord(uint Id, ImmutableSortedDictionary<int, ulong> Founders)
{
    /// <summary>Where the first configuration of a data group stands.</summary>
    public static LogPosition FirstEntry { get; } = new(1, 1);

    /// <summary>
    /// The placement: nodes that are to store the group, with the preferred leader first. The group's leader changes the members to
    /// these nodes. Empty: every node stores the group.
    /// </summary>
    public ImmutableArray<int> Nodes
    {
        get => field.IsDefault ? [] : field;
        init;
    }

    /// <summary>Whether an automatic split gave the group its slots. Only such groups are merged automatically.</summary>
    public bool IsAutomatic { get; init; }
}
