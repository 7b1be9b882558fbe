namespace Lattice.Exploration;

/// <param name="IsCrash">Whether the process ended or hung in this seed, without a verdict of the simulator.</param>
internal sealed record SeedFailure(ulong Seed, string Message, bool IsCrash);

/// <summary>The outcome of a <see cref="SeedBatch"/>, which stops at its first failure.</summary>
internal sealed record BatchResult(int Passed, SeedFailure? Failure, string Output)
{
    /// <summary>Reads the output of a simulator. A seed has passed only if a line says that it has ended.</summary>
    /// <exception cref="IOException">The simulator has not begun, so no seed is to blame.</exception>
    public static BatchResult Parse(IReadOnlyList<ulong> seeds, int exitCode, string output)
    {
        string[] lines = output.ReplaceLineEndings("\n").Split('\n');
        if (TextAfter("Seeds to run: ") is null)
        {
            throw new IOException($"The simulator did not start:\n{output}");
        }

        for (int passed = 0; passed < seeds.Count; passed++)
        {
            ulong seed = seeds[passed];
            if (TextAfter($"seed {seed} FAILS: ") is { } message)
            {
                return new BatchResult(passed, new SeedFailure(seed, message, IsCrash: false), output);
            }

            bool crashedAtEnd = passed == seeds.Count - 1 && exitCode != 0;
            if (TextAfter($"seed {seed}: fingerprint") is null || crashedAtEnd)
            {
                var crash = new SeedFailure(seed, $"The simulator ended with exit code {exitCode}:\n{output}", IsCrash: true);
                return new BatchResult(passed, crash, output);
            }
        }

        return new BatchResult(seeds.Count, Failure: null, output);

        string? TextAfter(string start) => Array.Find(lines, line => line.StartsWith(start, StringComparison.Ordinal))?[start.Length..];
    }
}
