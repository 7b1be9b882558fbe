using Lattice.Core.Tests.Consensus.Cluster;

namespace Lattice.Core.Tests.Consensus;

/// <summary>
/// Runs many short random tests. LATTICE_SEEDS sets their number, LATTICE_SEED the first seed. If it runs only one seed and that
/// fails, it writes a trace to the temporary folder.
/// </summary>
public sealed class RandomizedRaftTests
{
    private const int Steps = 8000;

    [Fact]
    public void Replicas_agree_and_recover_after_any_network_and_disk_faults()
    {
        int first = Number("LATTICE_SEED", 1);
        int count = Number("LATTICE_SEEDS", 300);
        ulong committed = 0;
        int reads = 0;
        var failures = new List<string>();
        for (int seed = first; seed < first + count; seed++)
        {
            var run = new RandomRun(seed) { IsTracing = count == 1 };
            try
            {
                run.InjectFaults(Steps);
                run.Heal();
            }
            catch (Exception failure)
            {
                string trace = Path.Combine(Path.GetTempPath(), $"raft-seed-{seed}.txt");
                if (run.IsTracing)
                {
                    File.WriteAllLines(trace, run.Trace);
                }

                failures.Add($"seed {seed}: {failure.Message} {failure.StackTrace?.Split('\n')[0].Trim()}");
            }

            committed += run.Committed;
            reads += run.AnsweredReads;
        }

        Assert.True(failures.Count == 0, $"{failures.Count} of {count} seeds fail:\n{string.Join('\n', failures.Take(20))}");

        // Too many faults would keep the cluster from making progress, and the test would prove nothing.
        Assert.True(committed > (ulong)count * 20, $"only {committed} entries were committed in {count} runs");
        Assert.True(reads > count, $"only {reads} reads were answered in {count} runs");
    }

    private static int Number(string variable, int otherwise) =>
        int.TryParse(Environment.GetEnvironmentVariable(variable), out int value) ? value : otherwise;
}
