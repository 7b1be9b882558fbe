using System.Diagnostics;

namespace Lattice.Exploration;

/// <summary>Runs new seeds, with about the same time for each mode, and records those that fail.</summary>
internal sealed class Explorer(IReadOnlyList<Mode> modes, ulong firstSeed, FailedSeeds list, TextWriter output)
{
    // A fault that fails most seeds must not flood the list, whose seeds run for ever.
    private const int MaxFailuresPerMode = 5;

    private readonly Lock _gate = new();
    private readonly Tally[] _tallies = [.. modes.Select(mode => new Tally(mode) { NextSeed = firstSeed })];
    private readonly Stopwatch _clock = new();
    private bool _missedBrokenRule;

    /// <summary>Number of seeds within which a broken rule has to be detected.</summary>
    public int SeedsPerBrokenRule { get; init; } = 200;

    public int Processes { get; init; } = Environment.ProcessorCount;

    /// <summary>Starts batches until the time is over, and at least one for each mode.</summary>
    /// <returns>Whether all seeds have passed, and all broken rules were detected.</returns>
    public async Task<bool> RunAsync(TimeSpan duration, CancellationToken cancellation = default)
    {
        _clock.Start();
        Say($"Exploring the seeds from {firstSeed} on.");
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = Processes, CancellationToken = cancellation };
        await Parallel.ForEachAsync(_tallies.Where(tally => tally.Mode.RuleToBreak is not null), parallel, BreakRuleAsync);
        await Parallel.ForAsync(0, Processes, parallel, (_, token) => ExploreAsync(duration, token));
        foreach (Tally tally in _tallies)
        {
            Say($"In all, {tally}");
        }

        return !_missedBrokenRule && _tallies.All(tally => tally.Failed == 0);
    }

    /// <summary>Proves that the simulator can fail: a seed has to fail with a broken rule, and to pass without.</summary>
    private async ValueTask BreakRuleAsync(Tally tally, CancellationToken cancellation)
    {
        (Mode mode, string rule) = (tally.Mode, tally.Mode.RuleToBreak!);
        BatchResult broken = await SeedBatch.OfRange(mode.Breaking(rule), firstSeed, SeedsPerBrokenRule).RunAsync(cancellation);
        if (broken.Failure is not { IsCrash: false } found)
        {
            _missedBrokenRule = true;
            Say($"{mode.Name}: the broken rule {rule} was NOT detected in {broken.Passed} seeds. {broken.Failure?.Message}");
            return;
        }

        BatchResult intact = await new SeedBatch(mode, [found.Seed]).RunAsync(cancellation);
        if (intact.Failure is { } failure)
        {
            Record(tally, failure);
            return;
        }

        Say($"{mode.Name}: seed {found.Seed} detects the broken rule {rule}.");
    }

    private async ValueTask ExploreAsync(TimeSpan duration, CancellationToken cancellation)
    {
        while (TakeBatch(duration) is var (tally, batch))
        {
            TimeSpan began = _clock.Elapsed;
            BatchResult result = await batch.RunAsync(cancellation);
            if (result.Failure is { } failure)
            {
                Record(tally, failure);
            }

            lock (_gate)
            {
                tally.Running--;
                tally.Passed += result.Passed;
                tally.Time += _clock.Elapsed - began;
                Say($"{tally}");
            }
        }
    }

    private (Tally Tally, SeedBatch Batch)? TakeBatch(TimeSpan duration)
    {
        lock (_gate)
        {
            Tally? next = _tallies
                .Where(tally => tally.Failed < MaxFailuresPerMode)
                .Where(tally => _clock.Elapsed < duration || tally.NextSeed == firstSeed)
                .MinBy(tally => (tally.Running, tally.Time));
            if (next is null)
            {
                return null;
            }

            var batch = SeedBatch.OfRange(next.Mode, next.NextSeed, next.Mode.BatchSize);
            next.NextSeed += (ulong)batch.Seeds.Count;
            next.Running++;
            return (next, batch);
        }
    }

    private void Record(Tally tally, SeedFailure failure)
    {
        lock (_gate)
        {
            tally.Failed++;
            Say($"{tally.Mode.Name}: seed {failure.Seed} FAILS: {failure.Message}");
            list.Add(tally.Mode, failure.Seed);
            Say($"It is listed in {list.Location}. Replay: {tally.Mode.ReplayCommand(failure.Seed)}");
        }
    }

    private void Say(string line)
    {
        lock (_gate)
        {
            output.WriteLine(line);
        }
    }

    private sealed class Tally(Mode mode)
    {
        public Mode Mode => mode;

        public ulong NextSeed { get; set; }

        public int Running { get; set; }

        public int Passed { get; set; }

        public int Failed { get; set; }

        public TimeSpan Time { get; set; }

        public override string ToString() => $"{mode.Name}: {Passed} seeds passed and {Failed} failed in {Time.TotalSeconds:0} s";
    }
}
