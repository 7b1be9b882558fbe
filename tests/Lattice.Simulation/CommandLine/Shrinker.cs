namespace Lattice.Simulation.CommandLine;

/// <summary>
/// Reduces a failed run by bisection: the number of faults, their kinds, then the operations. A smaller run counts if it fails with a
/// similar message. The result is not always minimal, since every omitted fault changes the timing of the later events.
/// </summary>
internal sealed class Shrinker(RunOptions options, RunReport report, Func<RunOptions, RunReport> execute)
{
    private const int ComparedWords = 2;

    /// <summary>The smallest run so far that fails.</summary>
    public RunOptions Options { get; private set; } = options;

    public RunReport Report { get; private set; } = report;

    public void Run()
    {
        Bisect(Report.Faults, count => Options with { MaxFaults = count });
        Omit([.. Report.FaultKinds]);

        // Omitted faults have made way for later ones.
        Bisect(Report.Faults, count => Options with { MaxFaults = count });
        Bisect(Options.Operations, count => Options with { Operations = count });
    }

    private void Omit(string[] kinds)
    {
        if (kinds.Length > 0 && !Fails(Options with { Without = [.. Options.Without, .. kinds] }) && kinds.Length > 1)
        {
            Omit(kinds[..(kinds.Length / 2)]);
            Omit(kinds[(kinds.Length / 2)..]);
        }
    }

    private void Bisect(int failing, Func<int, RunOptions> limit)
    {
        int passing = -1;
        while (failing - passing > 1)
        {
            int middle = (passing + failing) / 2;
            (passing, failing) = Fails(limit(middle)) ? (passing, middle) : (middle, failing);
        }
    }

    private bool Fails(RunOptions smaller)
    {
        RunReport result = execute(smaller);
        if (result.Failure is null || !Beginning(result.Failure).SequenceEqual(Beginning(Report.Failure!), StringComparer.Ordinal))
        {
            return false;
        }

        (Options, Report) = (smaller, result);
        return true;
    }

    private static IEnumerable<string> Beginning(string failure) =>
        failure.Split(' ').Where(word => !word.Any(char.IsDigit)).Take(ComparedWords);
}
