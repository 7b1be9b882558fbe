using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Application;

/// <summary>
/// Checks that each page of one tag shows one moment of its call. Each transaction adds 1 to an entry, so a page whose entries have the
/// sum n has to show exactly the first n transactions.
/// </summary>
internal sealed class PageCheck
{
    private readonly List<(long Number, string Entry, long Value)> _changes = [];
    private readonly List<(Dictionary<string, long> Entries, long Acknowledged)> _pages = [];

    /// <summary>The highest number of a transaction that has returned.</summary>
    public long LastChange { get; private set; }

    public void AddChange(long number, string entry, long value)
    {
        _changes.Add((number, entry, value));
        LastChange = Math.Max(LastChange, number);
    }

    /// <summary>Adds a page with the <see cref="LastChange"/> before its call.</summary>
    public void AddPage(Dictionary<string, long> entries, long acknowledged) => _pages.Add((entries, acknowledged));

    public void Check()
    {
        foreach ((Dictionary<string, long> entries, long acknowledged) in _pages)
        {
            long shown = entries.Values.Sum();
            if (
                shown < acknowledged
                || _changes.Exists(change => (change.Number <= shown) != (change.Value <= entries.GetValueOrDefault(change.Entry)))
            )
            {
                throw new SimulationFailure($"The page {string.Join(", ", entries)} shows no moment after transaction {acknowledged}.");
            }
        }
    }
}
