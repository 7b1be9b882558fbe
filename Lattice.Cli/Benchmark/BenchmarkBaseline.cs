using System.Text.Json;
using Lattice.Node.Settings;

namespace Lattice.Cli.Benchmark;

/// <summary>An earlier benchmark report to compare with, from <c>lattice benchmark --json</c>.</summary>
/// <param name="File">Path of the report.</param>
/// <param name="Report">The report.</param>
internal sealed record BenchmarkBaseline(string File, BenchmarkReport Report)
{
    /// <summary>Reads and checks the report before the measurement starts.</summary>
    /// <exception cref="CommandFailedException">The report cannot be read, or was measured with another load.</exception>
    public static BenchmarkBaseline Read(string file, BenchmarkOptions options)
    {
        BenchmarkReport report;
        try
        {
            report = JsonSerializer.Deserialize(BoundedInput.ReadText(file), CliJson.Indented.BenchmarkReport)
                ?? throw new JsonException("it is empty");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            throw new CommandFailedException(
                ExitCodes.Usage,
                $"The baseline {file} cannot be read: {e.Message.TrimEnd('.')}. It must be the output of 'lattice benchmark "
                    + "SECONDS --json'. Nothing was measured.",
                e
            );
        }

        return BenchmarkComparison.Mismatch(report, options) is { } mismatch
            ? throw new CommandFailedException(
                ExitCodes.Usage,
                $"The baseline {file} was measured with other options: {mismatch}. Use the same. Nothing was measured."
            )
            : new BenchmarkBaseline(file, report);
    }
}
