using System.Diagnostics;
using System.IO.Hashing;
using Lattice.Client.Core.Applications;

namespace Lattice.Cli.Import;

/// <summary>Imports a file from a given line. Determines the line from which an interrupted import can continue.</summary>
/// <param name="file">Name of the file, for the report.</param>
/// <param name="from">First line to import.</param>
/// <param name="progress">Receives the progress.</param>
internal sealed class ImportRun(string file, long from, ImportProgress progress)
{
    private readonly long _began = Stopwatch.GetTimestamp();

    // Hashes of the keys so far. A line that has expired removes the record of an earlier line, and no other one.
    private readonly HashSet<ulong> _keys = [];
    private long _expired;
    private long _leased;
    private long _nextLine;

    /// <summary>The cause of an incomplete import; null if it is complete.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Number of skipped records of the etcd endpoint.</summary>
    public long Reserved { get; private set; }

    /// <summary>Number of skipped records with the role <see cref="RecordRole.Live"/>.</summary>
    public long Live { get; private set; }

    /// <summary>Imports records until the end of the file, the first invalid line, the first failed write, or a cancellation.</summary>
    public async Task<ImportReport> RunAsync(IRecordReader reader, RecordWriter writer, CancellationToken cancellation)
    {
        try
        {
            while (await NextAsync(reader, cancellation) is { } record)
            {
                _nextLine = record.Line;
                _expired += record.IsExpired ? 1 : 0;
                Reserved += record.IsReserved ? 1 : 0;
                if (record.Role == RecordRole.Live)
                {
                    Live++;
                }
                else if (record.IsLeased)
                {
                    _leased++;
                }
                else if (!record.IsReserved && (!record.IsExpired || _keys.Contains(XxHash3.HashToUInt64(record.Key))))
                {
                    await writer.AddAsync(record);
                }

                _nextLine = record.Line + 1;
                progress.Report(writer.Written, record.Line);
                cancellation.ThrowIfCancellationRequested();
            }
        }
        catch (Exception e)
        {
            Failure = e;
            _nextLine = e is ImportLineException bad ? bad.Line : _nextLine;
        }

        try
        {
            // Await writes in flight, also after an interrupt: their records need not be imported again.
            await writer.FinishAsync();
        }
        catch (Exception e)
        {
            Failure = e;
        }

        _nextLine = Math.Max(from, writer.Oldest?.Line ?? _nextLine);
        progress.Clear();
        return new ImportReport(
            file,
            Failure is null,
            writer.Written,
            _expired,
            Failure is null ? null : _nextLine,
            Stopwatch.GetElapsedTime(_began).TotalSeconds
        )
        {
            Leased = _leased,
        };
    }

    /// <summary>
    /// Returns the next record from the first line on. Ignores mistakes in earlier lines, which are read only because a table
    /// needs its header.
    /// </summary>
    private async ValueTask<ImportRecord?> NextAsync(IRecordReader reader, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                ImportRecord? record = await reader.ReadAsync(cancellation);
                if (record is { IsExpired: false, IsLeased: false, Abandoned: null })
                {
                    _keys.Add(XxHash3.HashToUInt64(record.Key));
                }

                if (record is null || record.Line >= from)
                {
                    return record;
                }
            }
            catch (ImportLineException e) when (e.Line < from && !e.IsLast)
            {
                progress.Report(0, e.Line);
            }
        }
    }
}
