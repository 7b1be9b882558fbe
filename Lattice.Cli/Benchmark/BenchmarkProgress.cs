using System.Diagnostics;
using System.Globalization;
using Lattice.Protocol.Threading;
using Spectre.Console;

namespace Lattice.Cli.Benchmark;

/// <summary>Shows the progress of a benchmark on standard error: a progress bar on a terminal, else a line at intervals.</summary>
internal sealed class BenchmarkProgress(Shell shell)
{
    private static readonly TimeSpan OnTerminal = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Elsewhere = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ElsewhereInLongRuns = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LongRun = TimeSpan.FromMinutes(1);

    /// <summary>Prints a line.</summary>
    public Task WriteLineAsync(string line) => shell.Error.WriteLineAsync(line);

    /// <summary>Shows the progress until the benchmark ends.</summary>
    /// <param name="warmUp">Duration of the warm-up.</param>
    /// <param name="duration">Duration of the measurement.</param>
    /// <param name="completed">Returns the number of completed operations.</param>
    /// <param name="end">Cancelled when the benchmark ends.</param>
    public Task ShowAsync(TimeSpan warmUp, TimeSpan duration, Func<long> completed, CancellationToken end) =>
        shell.IsTerminal ? ShowBarAsync(warmUp, duration, completed, end) : ShowLinesAsync(warmUp, duration, completed, end);

    private Task ShowBarAsync(TimeSpan warmUp, TimeSpan duration, Func<long> completed, CancellationToken end)
    {
        IAnsiConsole console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(shell.Error) });
        return console
            .Progress()
            .AutoClear(enabled: true)
            .Columns(
                new TaskDescriptionColumn { Alignment = Justify.Left },
                new ProgressBarColumn(),
                new PercentageColumn(),
                new RemainingTimeColumn()
            )
            .StartAsync(async context =>
            {
                ProgressTask task = context.AddTask("warming up", maxValue: (warmUp + duration).TotalSeconds);
                await EveryAsync(
                    OnTerminal,
                    completed,
                    (elapsed, rate) =>
                    {
                        task.Value = elapsed.TotalSeconds;
                        task.Description = string.Create(
                            CultureInfo.InvariantCulture,
                            $"{(elapsed < warmUp ? "warming up" : "measuring"), -10} {rate, 9:N0} operations/s"
                        );
                        return Task.CompletedTask;
                    },
                    end
                );
            });
    }

    private Task ShowLinesAsync(TimeSpan warmUp, TimeSpan duration, Func<long> completed, CancellationToken end) =>
        EveryAsync(
            duration > LongRun ? ElsewhereInLongRuns : Elsewhere,
            completed,
            (elapsed, rate) =>
                WriteLineAsync(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{elapsed.TotalSeconds, 4:0} s of {(warmUp + duration).TotalSeconds:0} s   {rate, 9:N0} "
                            + $"operations/s{(elapsed < warmUp * 1.5 ? "   (warm-up)" : "")}"
                    )
                ),
            end
        );

    private static async Task EveryAsync(TimeSpan interval, Func<long> completed, Func<TimeSpan, double, Task> tell, CancellationToken end)
    {
        long began = Stopwatch.GetTimestamp();
        long last = began;
        long before = 0;
        await Repeat.EveryAsync(interval, TellAsync, TimeProvider.System, end);

        Task TellAsync(CancellationToken cancellation)
        {
            long now = completed();
            double rate = (now - before) / Stopwatch.GetElapsedTime(last).TotalSeconds;
            (before, last) = (now, Stopwatch.GetTimestamp());
            return tell(Stopwatch.GetElapsedTime(began), rate);
        }
    }
}
