using System.Globalization;

namespace Lattice.Orleans;

/// <summary>Result of comparing a former store with Lattice.</summary>
public sealed class MoveReport
{
    private const int MaxDetails = 1000;

    private readonly List<string> _details = [];

    internal MoveReport() { }

    /// <summary>Number of its states that Lattice has, including stream subscriptions and logs of journaled grains.</summary>
    public long States { get; internal set; }

    /// <summary>Number of its reminders that have been copied.</summary>
    public long Reminders { get; internal set; }

    /// <summary>Number of the states and reminders that Lattice lacks, or may have in another version.</summary>
    public long Differences { get; private set; }

    /// <summary>Number of its states with another service id, and of keys of unknown meaning. They are not compared.</summary>
    public long OtherRecords { get; internal set; }

    /// <summary>The first 1,000 differences, each with what to do.</summary>
    public IReadOnlyList<string> Details => _details;

    /// <summary>Whether the store has states or reminders, and all of them are in Lattice.</summary>
    public bool CanBeSwitchedOff => Differences == 0 && OtherRecords == 0 && HasListed;

    /// <summary>Reminders are read through their provider, so their number does not show that the right store was listed.</summary>
    internal bool HasListed { get; set; }

    /// <summary>Returns the counts, the verdict, and a line for each detail.</summary>
    public override string ToString()
    {
        string verdict = this switch
        {
            { CanBeSwitchedOff: true } => "The former store can be switched off.",
            { Differences: > 0 } => "The former store is still needed.",
            { OtherRecords: > 0 } => "The former store has records of other services or programs, which were not compared.",
            _ => "The former store has no states or reminders. Check that it is the right database.",
        };
        string counts = string.Create(
            CultureInfo.InvariantCulture,
            $"In Lattice: {States} states, {Reminders} reminders. Differences: {Differences}. Other records: {OtherRecords}."
        );
        return string.Join('\n', [$"{counts} {verdict}", .. _details]);
    }

    internal void AddDifference(string detail)
    {
        if (Differences++ < MaxDetails)
        {
            _details.Add(detail.ReplaceLineEndings(" "));
        }
    }
}
