using System.Diagnostics;
using System.Globalization;
using Lattice.Simulation.Faults;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.CommandLine;

internal sealed record SeedRunnerOptions
{
    public required IReadOnlyList<ulong> Seeds { get; init; }

    /// <summary>Whether each seed gets a line with its fingerprint when it has ended.</summary>
    public bool ReportsEachSeed { get; init; }

    /// <summary>The options of every run, apart from its seed.</summary>
    public required RunOptions Run { get; init; }

    /// <summary>Whether the first failed seed is reduced to a smaller run.</summary>
    public bool Shrinks { get; init; }

    /// <summary>The project whose program runs the seeds.</summary>
    public string Project { get; init; } = "Lattice.Simulation";

    /// <summary>Further arguments of that program that a replay needs, each after a space.</summary>
    public string Arguments { get; init; } = "";

    public Func<RunOptions, RunReport> Execute { get; init; } = SimulationRun.Execute;

    public bool GoOn { get; init; }

    public int Parallel { get; init; } = 2;
}

/// <summary>Runs seeds and reports the results; stops at the first failure unless <see cref="SeedRunnerOptions.GoOn"/> is set.</summary>
internal sealed class SeedRunner(SeedRunnerOptions options)
{
    private static readonly TimeSpan ProgressEvery = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Coverage _coverage = new();
    private readonly SortedDictionary<ulong, RunReport> _failures = [];
    private readonly Stopwatch _elapsed = Stopwatch.StartNew();
    private TimeSpan _lastProgress;
    private TimeSpan _virtualTime;
    private long _events;
    private int _done;
    private int _next;

    /// <summary>Returns the exit code: 0 if no seed failed, else 1.</summary>
    public int Run()
    {
        Console.WriteLine($"Seeds to run: {options.Seeds.Count}");
        List<Thread> threads = [];
        for (int i = 0; i < Math.Max(1, options.Run.Trace is not null ? 1 : options.Parallel); i++)
        {
            threads.Add(Start(Work));
        }

        threads.ForEach(t => t.Join());
        Summarize();
        if (options.Shrinks && _failures.Count > 0)
        {
            Shrink(_failures.Values.First());
        }

        return _failures.Count == 0 ? 0 : 1;
    }

    private void Work()
    {
        while (Interlocked.Increment(ref _next) is var number && number <= options.Seeds.Count)
        {
            lock (_gate)
            {
                if (_failures.Count > 0 && !options.GoOn)
                {
                    return;
                }
            }

            ulong seed = options.Seeds[number - 1];
            RunReport report = Execute(RunOf(seed));
            lock (_gate)
            {
                Take(report);
            }
        }
    }

    private void Shrink(RunReport failed)
    {
        Shrinker shrinker = new(RunOf(failed.Seed) with { Trace = null }, failed, Execute);
        Start(shrinker.Run).Join();
        Console.WriteLine($"seed {failed.Seed} still FAILS: {shrinker.Report.Failure}");
        Console.WriteLine($"with {shrinker.Report.Faults} of {failed.Faults} faults: {string.Join("; ", shrinker.Report.FaultKinds)}");
        Console.WriteLine($"replay: {ReplayCommand(shrinker.Options)}");
    }

    private static Thread Start(ThreadStart work)
    {
        // The history checkers and trees recurse deeply.
        Thread thread = new(work, maxStackSize: 16 << 20) { IsBackground = true, Name = "simulation" };
        thread.Start();
        return thread;
    }

    private RunOptions RunOf(ulong seed) => options.Run with { Seed = seed };

    private RunReport Execute(RunOptions run)
    {
        try
        {
            return options.Execute(run);
        }
        catch (Exception e)
        {
            // An unexpected exception fails the seed, whether the simulator or the product caused it.
            return new RunReport(run.Seed, e.ToString(), 0, TimeSpan.Zero, 0, new Coverage());
        }
    }

    private void Take(RunReport report)
    {
        _done++;
        _virtualTime += report.VirtualTime;
        _events += report.Events;
        _coverage.Add(report.Coverage);
        if (report.Failure is not null)
        {
            _failures.Add(report.Seed, report);
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"seed {report.Seed} FAILS: {report.Failure}"));
            Console.WriteLine($"replay: {ReplayCommand(RunOf(report.Seed))}");
        }

        if (options.ReportsEachSeed)
        {
            Console.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"seed {report.Seed}: fingerprint {report.Fingerprint:x16}, "
                        + $"{report.VirtualTime.TotalSeconds:F1} s of virtual time, {report.Events} events"
                )
            );
        }

        if (_elapsed.Elapsed - _lastProgress >= ProgressEvery)
        {
            _lastProgress = _elapsed.Elapsed;
            Console.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{_done} of {options.Seeds.Count} seeds, {_failures.Count} failed, {_elapsed.Elapsed.TotalSeconds:F0} s"
                )
            );
        }
    }

    private string ReplayCommand(RunOptions run)
    {
        string command = string.Create(
            CultureInfo.InvariantCulture,
            $"dotnet run -c Release --project tests/{options.Project} -- --seeds 1 --start {run.Seed} --trace{options.Arguments}"
        );
        command += run.Operations > 0 ? string.Create(CultureInfo.InvariantCulture, $" --operations {run.Operations}") : "";
        command += run.Nodes is { } nodes ? string.Create(CultureInfo.InvariantCulture, $" --nodes {nodes}") : "";
        command += run.HasOldData ? " --old-data" : "";
        command += run.Corrupts ? " --corrupt" : "";
        command += run.OnlyCorruption is { } only ? $" --only \"{only}\"" : "";
        command += run.MaxFaults is { } faults ? string.Create(CultureInfo.InvariantCulture, $" --faults {faults}") : "";
        command += string.Concat(run.Without.Select(fault => $" --without \"{fault}\""));
        return command + (run.Break is { } name ? $" --break {name}" : "");
    }

    private void Summarize()
    {
        Console.WriteLine();
        foreach ((string name, long count) in _coverage.Counts)
        {
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{count, 12:N0}  {name}"));
        }

        Console.WriteLine();
        if (options.Run.Corrupts)
        {
            foreach (string line in CorruptionSummary.Describe(_coverage))
            {
                Console.WriteLine(line);
            }

            Console.WriteLine();
        }

        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{_done} seeds, {_virtualTime.TotalSeconds:F0} s of virtual time, "
                    + $"{_events:N0} events in {_elapsed.Elapsed.TotalSeconds:F1} s: "
                    + $"{(_failures.Count == 0 ? "all passed" : $"{_failures.Count} failed")}"
            )
        );
        if (_failures.Count > 0)
        {
            Console.WriteLine($"first failing seed: {_failures.Keys.First()}; replay: {ReplayCommand(RunOf(_failures.Keys.First()))}");
        }
    }
}
