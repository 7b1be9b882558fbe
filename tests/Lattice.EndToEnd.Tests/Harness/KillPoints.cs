using System.Diagnostics;
using System.Globalization;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Harness;

/// <summary>
/// Random times at which an operation is interrupted by a kill, spread over its previously measured duration. LATTICE_KILL_POINTS
/// sets their number (default 3), LATTICE_KILL_SEED the seed (default 1).
/// </summary>
internal sealed class KillPoints
{
    private const int DefaultCount = 3;
    private const int DefaultSeed = 1;

    private readonly ITestOutputHelper _output;
    private readonly Random _random;

    public KillPoints(ITestOutputHelper output)
    {
        _output = output;
        int seed = Number("LATTICE_KILL_SEED") ?? DefaultSeed;
        _random = new Random(seed);
        output.WriteLine($"LATTICE_KILL_SEED={seed} LATTICE_KILL_POINTS={Count}");
    }

    /// <summary>Kills per operation.</summary>
    public static int Count { get; } = Number("LATTICE_KILL_POINTS") ?? DefaultCount;

    /// <summary>A random number from 1 to the highest.</summary>
    public int Pick(int highest) => _random.Next(1, highest + 1);

    /// <summary>Runs the operation once undisturbed, and then once per kill.</summary>
    /// <param name="name">Name of the operation.</param>
    /// <param name="measure">Runs it undisturbed.</param>
    /// <param name="disturb">Runs it again and kills it after the given time.</param>
    public async Task SpreadAsync(string name, Action measure, Func<TimeSpan, Task> disturb)
    {
        long began = Stopwatch.GetTimestamp();
        measure();
        TimeSpan whole = Stopwatch.GetElapsedTime(began);
        for (int i = 0; i < Count; i++)
        {
            TimeSpan moment = (i + _random.NextDouble()) / Count * whole;
            _output.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{name}: killed after {moment.TotalMilliseconds:0} of {whole.TotalMilliseconds:0} ms"
                )
            );
            await disturb(moment);
        }
    }

    private static int? Number(string variable) =>
        int.TryParse(Environment.GetEnvironmentVariable(variable), NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            ? number
            : null;
}
