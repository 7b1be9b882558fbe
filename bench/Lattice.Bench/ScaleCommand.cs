using System.CommandLine;
using System.Globalization;
using Lattice.Bench.Load;
using Lattice.Bench.Scaling;

namespace Lattice.Bench;

/// <summary><c>scale</c>: measures the cost of one growing parameter while all others stay the same.</summary>
internal static class ScaleCommand
{
    public static Command Create()
    {
        var what = new Argument<string>("what") { Description = $"Growing parameter: {string.Join(", ", Growth.All.Select(g => g.Name))}" };
        what.AcceptOnlyFromAmong([.. Growth.All.Select(g => g.Name)]);
        var values = new Option<string?>("--values") { Description = "Values of the parameter, comma-separated" };
        values.Validators.Add(r =>
        {
            foreach (
                string word in BenchOptions
                    .Words(r.GetValueOrDefault<string?>())
                    .Where(w => !int.TryParse(w, NumberStyles.None, CultureInfo.InvariantCulture, out int number) || number < 1)
            )
            {
                r.AddError($"--values: '{word}' is not an integer of at least 1.");
            }
        });
        var seconds = BenchOptions.Positive("--seconds", "Measured seconds of each round", 5);
        var warmUp = BenchOptions.Positive("--warm-up", "Unmeasured seconds before each round", 3);
        var firstWarmUp = BenchOptions.FirstWarmUp();
        var rounds = BenchOptions.Positive("--rounds", "Rounds per value; the report shows medians", 3);
        var binary = BenchOptions.Binary();
        var json = new Option<string?>("--json") { Description = "File for the results as JSON" };
        var command = new Command(
            "scale",
            "Measures throughput, latency, memory, idle cost, snapshot and restart of clusters of several sizes."
        )
        {
            what,
            values,
            seconds,
            warmUp,
            firstWarmUp,
            rounds,
            binary,
            json,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                Growth growth = Growth.All.First(g => g.Name == parsed.GetValue(what));
                string[] words = BenchOptions.Words(parsed.GetValue(values));
                IReadOnlyList<int> at =
                    words.Length > 0 ? [.. words.Select(w => int.Parse(w, CultureInfo.InvariantCulture))] : growth.Values;
                var time = new RoundTime(
                    TimeSpan.FromSeconds(parsed.GetValue(seconds)),
                    TimeSpan.FromSeconds(parsed.GetValue(warmUp)),
                    TimeSpan.FromSeconds(parsed.GetValue(firstWarmUp))
                );
                var points = new List<GrowthPoint>();
                foreach (int value in at)
                {
                    using var folder = new ScratchFolder();
                    points.Add(
                        await GrowthRun
                            .RunAsync(
                                value,
                                growth.Of(value),
                                Path.GetFullPath(parsed.GetValue(binary)!),
                                folder.Path,
                                time,
                                parsed.GetValue(rounds),
                                cancellation
                            )
                            .ConfigureAwait(false)
                    );

                    Console.Error.WriteLine(
                        string.Create(
                            CultureInfo.InvariantCulture,
                            $"  {value:N0} {growth.Unit}: {points[^1].WritesPerSecond:0} writes/s, "
                                + $"{points[^1].ReadsPerSecond:0} reads/s"
                        )
                    );
                }

                var report = new GrowthReport(growth, time, points);
                Console.Write(report.ToTable());
                await BenchOptions.WriteAsync(parsed.GetValue(json), report.Json(), cancellation).ConfigureAwait(false);
            }
        );
        return command;
    }
}
