using System.Globalization;

namespace Lattice.Exploration;

/// <param name="Scenario">The test that shows the fault without the seed. The head of the list explains the other values.</param>
internal sealed record FailedSeed(Mode Mode, ulong Seed, string Scenario);

/// <summary>A file with the seeds that have ever failed.</summary>
internal sealed class FailedSeeds(string file)
{
    /// <summary>Stands in the place of the scenario until the fault is fixed.</summary>
    public const string Open = "open";

    public static FailedSeeds OfCheckout { get; } = new(Path.Combine(TestProjects.FolderOf("Lattice.Exploration"), "failed-seeds.txt"));

    public string Location => file;

    /// <exception cref="FormatException">A line is not valid.</exception>
    public IReadOnlyList<FailedSeed> Read() =>
        [.. File.ReadLines(file).Where(line => !string.IsNullOrWhiteSpace(line) && !line.StartsWith('#')).Select(Parse)];

    /// <summary>Appends a seed unless it is listed.</summary>
    public void Add(Mode mode, ulong seed)
    {
        if (!Read().Any(listed => listed.Mode.Name == mode.Name && listed.Seed == seed))
        {
            bool endsWithinLine = File.ReadAllText(file) is [.., not '\n'];
            File.AppendAllText(file, $"{(endsWithinLine ? "\n" : "")}{mode.Name} {seed} {Open}\n");
        }
    }

    private FailedSeed Parse(string line)
    {
        if (
            line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries) is [var name, var number, var scenario]
            && Mode.All.FirstOrDefault(known => known.Name == name) is { } mode
            && ulong.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out ulong seed)
        )
        {
            return new FailedSeed(mode, seed, scenario);
        }

        string modes = string.Join(", ", Mode.All.Select(known => known.Name));
        throw new FormatException($"{file}: the line '{line}' is not 'MODE SEED SCENARIO'. The modes: {modes}.");
    }
}
