using Lattice.Protocol.Requests;

namespace Lattice.Core.Commands;

/// <summary>Tells which slots a group owns.</summary>
/// <param name="initially">The slots of a group without a <see cref="SlotTable"/>; null if it owns all.</param>
internal sealed class SlotOwnership(Func<int, bool>? initially)
{
    private SlotSet? _initial;

    public SlotTable? Table { get; set; }

    /// <summary>All slots of the group.</summary>
    public SlotSet Owned => Table?.Owned ?? Initial;

    /// <summary>Whether the group owns other slots than at the beginning.</summary>
    public bool HasChanged => Table is { } table && !table.Owned.Equals(Initial);

    private SlotSet Initial => _initial ??= SlotSet.Of(slot => initially?.Invoke(slot) != false);

    /// <summary>An independent copy.</summary>
    public SlotOwnership Copy() => new(initially) { Table = Table };

    public bool Owns(int slot) => Table is null ? initially?.Invoke(slot) != false : Table.Owned.Contains(slot);
}
