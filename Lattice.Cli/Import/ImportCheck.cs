using System.Diagnostics;
using Lattice.Cli.Output;
using Lattice.Client.Core.Applications;
using Lattice.Core.Commands;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Import;

/// <summary>Checks a file for <c>--dry-run</c>: lists the lines that an import would reject. Needs no cluster.</summary>
internal static class ImportCheck
{
    private const int MaxMistakes = 20;

    private static readonly StateLimits Defaults = new();

    /// <summary>Checks the file.</summary>
    /// <param name="shell">Mistakes are written to its standard error.</param>
    /// <param name="file">Name of the file, for messages.</param>
    /// <param name="reader">Reader of the file.</param>
    /// <param name="from">First line to check.</param>
    /// <param name="cancellation">Cancels the check.</param>
    public static async Task<ImportReport> RunAsync(
        Shell shell,
        string file,
        IRecordReader reader,
        long from,
        CancellationToken cancellation
    )
    {
        long began = Stopwatch.GetTimestamp();
        (long records, long expired, long leased, int mistakes) = (0, 0, 0, 0);
        long? firstMistake = null;
        bool hasWarned = false;
        for (bool isMore = true; isMore && mistakes < MaxMistakes; )
        {
            try
            {
                ImportRecord? record = await reader.ReadAsync(cancellation);
                isMore = record is not null;
                if (record is { IsReserved: false, Role: not RecordRole.Live } && record.Line >= from)
                {
                    hasWarned |= await CheckSizeAsync(record, hasWarned ? TextWriter.Null : shell.Error, file);
                    records += record.IsExpired || record.IsLeased ? 0 : 1;
                    leased += record.IsLeased ? 1 : 0;
                    expired += record.IsExpired ? 1 : 0;
                }
            }
            catch (ImportLineException e)
            {
                isMore = !e.IsLast;
                if (e.Line >= from || e.IsLast)
                {
                    mistakes++;
                    firstMistake ??= e.Line;
                    shell.Error.WriteLine(e.In(file));
                }
            }
        }

        return new ImportReport(file, mistakes == 0, records, expired, firstMistake, Stopwatch.GetElapsedTime(began).TotalSeconds)
        {
            Leased = leased,
        };
    }

    /// <summary>Returns whether the record only fits a cluster with raised limits.</summary>
    /// <exception cref="ImportLineException">It fits no cluster.</exception>
    private static async ValueTask<bool> CheckSizeAsync(ImportRecord record, TextWriter warnings, string file)
    {
        if (record.Key.Length <= Defaults.MaxKeyBytes && record.Value.Length <= Defaults.MaxValueBytes)
        {
            return false;
        }

        string sizes = $"The key has {HumanText.Bytes(record.Key.Length)} and the value {HumanText.Bytes(record.Value.Length)}";
        if (record.Key.Length > ServerSettings.LargestKey || record.Value.Length > ServerSettings.LargestValue)
        {
            throw new ImportLineException($"{sizes}, more than any cluster accepts. Split the record.") { Line = record.Line };
        }

        var warning = new ImportLineException($"{sizes}, more than the default of [limits]. Check the cluster's.") { Line = record.Line };
        await warnings.WriteLineAsync(warning.In(file));
        return true;
    }
}
