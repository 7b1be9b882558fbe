using Lattice.Core.Tests.Consensus.Cluster;

namespace Lattice.Core.Tests.Consensus;

/// <summary>
/// The scenarios in <c>Scenarios/*.txt</c> document the protocol; each must produce exactly its expected output.
/// LATTICE_REWRITE=1 rewrites the files with the actual output, to be reviewed as a diff.
/// </summary>
public sealed class ScenarioTests
{
    public static TheoryData<string> Files =>
        [.. Directory.GetFiles(Folder(), "*.txt").Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Files))]
    public void A_scenario_produces_the_expected_output(string file)
    {
        string path = Path.Combine(Folder(), file);
        string expected = File.ReadAllText(path);
        string actual = ScenarioFile.Run(expected);
        if (Environment.GetEnvironmentVariable("LATTICE_REWRITE") is "1")
        {
            File.WriteAllText(path, actual);
            return;
        }

        Assert.Equal(expected, actual);
    }

    private static string Folder() => Path.Combine(Repository.Root, "tests", "Lattice.Core.Tests", "Consensus", "Scenarios");
}
