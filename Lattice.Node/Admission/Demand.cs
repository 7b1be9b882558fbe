using Lattice.Core.Commands;
using Lattice.Grains.Access;

namespace Lattice.Node.Admission;

/// <summary>What a call needs.</summary>
/// <param name="Call">Name of the call, for messages.</param>
/// <param name="Role">The role that permits it; <see cref="LatticeRole.None"/>: every token may make it.</param>
/// <param name="Keys">Checks its keys, so that grants can permit it too; null: it is not about keys.</param>
public readonly record struct Demand(string Call, LatticeRole Role, Func<TokenRecord, Violation?>? Keys = null)
{
    /// <summary>Whether the call only deletes, so that no quota rejects it.</summary>
    public bool Deletes { get; init; }
}
