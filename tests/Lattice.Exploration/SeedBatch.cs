using System.Diagnostics;
using System.Text;

namespace Lattice.Exploration;

/// <summary>Runs seeds in a process of their own, because a run of whole nodes needs the thread pool for itself.</summary>
internal sealed record SeedBatch(Mode Mode, IReadOnlyList<ulong> Seeds)
{
    private static readonly TimeSpan LongestSeed = TimeSpan.FromMinutes(18);

    /// <summary>Limit of the process's heap; null: none.</summary>
    public long? HeapBytes { get; init; }

    public static SeedBatch OfRange(Mode mode, ulong first, int count) =>
        new(mode, [.. Enumerable.Range(0, count).Select(offset => first + (ulong)offset)]);

    /// <exception cref="FileNotFoundException">The simulator is not built.</exception>
    public async Task<BatchResult> RunAsync(CancellationToken cancellation = default)
    {
        using Process process = Process.Start(Describe())!;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using CancellationTokenRegistration killing = stop.Token.Register(process.Kill);
        Task<string> errors = process.StandardError.ReadToEndAsync(CancellationToken.None);
        var output = new StringBuilder();
        stop.CancelAfter(LongestSeed);
        while (await process.StandardOutput.ReadLineAsync(CancellationToken.None) is { } line)
        {
            output.AppendLine(line);
            stop.CancelAfter(LongestSeed);
        }

        await process.WaitForExitAsync(CancellationToken.None);
        cancellation.ThrowIfCancellationRequested();
        if (IsInterruption(process.ExitCode))
        {
            throw new OperationCanceledException("The simulator was interrupted.");
        }

        output.Append(stop.IsCancellationRequested ? "It was killed, because the seed did not end." : await errors);
        return BatchResult.Parse(Seeds, process.ExitCode, output.ToString());
    }

    // Ctrl-C or SIGTERM may end a simulator before it cancels this program, and is no failure of a seed.
    private static bool IsInterruption(int exitCode) => exitCode is 130 or 143;

    private ProcessStartInfo Describe()
    {
        string program = TestProjects.ProgramOf(Mode.Project);
        if (!File.Exists(program))
        {
            throw new FileNotFoundException($"{program} is missing. Build tests/{Mode.Project} first.");
        }

        return new ProcessStartInfo("dotnet", [program, .. Mode.Arguments, "--list", .. Seeds.Select(seed => $"{seed}")])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["DOTNET_GCHeapHardLimit"] = HeapBytes is { } bytes ? $"0x{bytes:x}" : null },
        };
    }
}
