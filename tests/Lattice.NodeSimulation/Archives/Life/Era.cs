namespace Lattice.NodeSimulation.Archives.Life;

/// <summary>The numbers that a record has had, by a clock that never went back.</summary>
internal sealed class Era(int first)
{
    // Writes are seconds apart. In a group whose clock is ahead, the archive knows their times only to about seven.
    private const ulong MarginMs = 8_000;

    private readonly List<(ulong SentMs, ulong AcknowledgedMs, int Number)> _changes = [(0, 0, first)];

    public int Latest => _changes[^1].Number;

    public void Add(ulong sentMs, ulong acknowledgedMs, int number) => _changes.Add((sentMs, acknowledgedMs, number));

    /// <summary>Returns the numbers that the record may have had at a moment.</summary>
    public int[] At(ulong atMs)
    {
        int earliest = _changes.FindLastIndex(change => change.AcknowledgedMs + MarginMs <= atMs);
        int latest = _changes.FindLastIndex(change => change.SentMs <= atMs + MarginMs);
        return [.. _changes[earliest..(latest + 1)].Select(change => change.Number)];
    }
}
