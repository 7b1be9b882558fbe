using System.Text;
using CsvHelper;
using Lattice.Cli.Output;
using Lattice.Protocol;
using Lattice.Silo.Records;

namespace Lattice.Cli.Import;

/// <summary>Reads a table with a header: TSV, or CSV with commas or semicolons, which spreadsheets use in many countries.</summary>
internal sealed class TableReader : IRecordReader
{
    private const int LongestName = 20;
    private const int MaxTitles = 10;

    private readonly CsvReader _table;
    private readonly TimeProvider _time;
    private readonly CountingStream _input;
    private string[]? _columns;
    private int _titles;

    // The read of the next row, if it has begun.
    private Task<bool>? _ahead;

    // The mistake in the quotes of the row that was read last.
    private CsvMalformedReason? _quoting;

    /// <summary>Starts at the first line.</summary>
    public TableReader(Stream input, TimeProvider time)
    {
        (_time, _input) = (time, new CountingStream(input));
        _table = CsvReader.Create(
            _input,
            new CsvReaderOptions
            {
                HasHeader = false,
                TrackLineNumbers = true,
                OnMalformedRecord = row => _quoting = row.Reason,
                MaxRecordSize = ImportSource.MaxRecordBytes,
            }
        );
    }

    /// <inheritdoc/>
    public async ValueTask<ImportRecord?> ReadAsync(CancellationToken cancellation)
    {
        try
        {
            while (await (Interlocked.Exchange(ref _ahead, null) ?? _table.ReadAsync(cancellation).AsTask()))
            {
                if (Utf8Input.IsDamaged(_table.RawRecord))
                {
                    throw ImportSource.NotUtf8(_table.LineNumber);
                }

                // Tools that write TSV do not quote. So a quote within a field is text there, as in a JSON value.
                if (_quoting is { } mistake && (mistake != CsvMalformedReason.StrayQuote || _table.Separator != '\t'))
                {
                    throw Misquoted(_table.LineNumber, null);
                }

                _quoting = null;
                if (_columns is null)
                {
                    _columns = IsTitle() ? null : ReadHeader();
                }
                else if (ReadRecord(_columns) is { } record)
                {
                    await ThrowIfCutOffAsync(record, cancellation);
                    return record;
                }
            }

            return _columns is null && _titles > 0 ? throw Header("key or value is missing.") : null;
        }
        catch (CsvFormatException e)
        {
            throw Misquoted(e.LineNumber, e);
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _table.DisposeAsync();

    private static ImportLineException Misquoted(long line, Exception? inner) =>
        new(
            "The record that begins here has an unclosed or misplaced quote, or more than "
                + $"{HumanText.Bytes(ImportSource.MaxRecordBytes)}. Quote the whole field and double each quote in "
                + "it: \"5\"\" pipe\".",
            inner
        )
        {
            Line = line,
            IsLast = true,
        };

    /// <summary>Spreadsheets omit empty fields at the end of a row. Only a last row that also lacks its line end is suspect.</summary>
    private async ValueTask ThrowIfCutOffAsync(ImportRecord record, CancellationToken cancellation)
    {
        if (_table.FieldCount > Array.FindLastIndex(_columns!, name => name.Length > 0))
        {
            return;
        }

        _ahead = _table.ReadAsync(cancellation).AsTask();
        await ((Task)_ahead).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_ahead.IsCompletedSuccessfully && !await _ahead && _input.Last is not ((byte)'\n' or (byte)'\r'))
        {
            throw new ImportLineException("The file ends within this record, so it may be cut off. If it is complete, add a line end.")
            {
                Line = record.Line,
                IsLast = true,
            };
        }
    }

    // The second of two concatenated files may begin with a byte-order mark.
    private bool IsHeader()
    {
        var names = new List<string>();
        for (int i = 0; i < _table.FieldCount; i++)
        {
            int length = _table.GetSpan(i).Length;
            if (
                (
                    length == 0 ? ""
                    : length > LongestName ? null
                    : RecordFields.Find(_table.GetString(i).Trim('\uFEFF', '"'))
                )
                is not { } name
            )
            {
                return false;
            }

            names.Add(name);
        }

        return HasKeyAndValue([.. names]);
    }

    private static bool HasKeyAndValue(string[] names) =>
        names.Any(n => n.StartsWith("key", StringComparison.Ordinal)) && names.Any(n => n.StartsWith("value", StringComparison.Ordinal));

    /// <summary>A row above the header is a title if it has at most one text. A record has two, so none is skipped.</summary>
    private bool IsTitle()
    {
        string[] texts = [.. Enumerable.Range(0, _table.FieldCount).Select(_table.GetString).Where(text => text.Trim().Length > 0)];
        bool isTitle = texts is [] || (texts is [var only] && RecordFields.Find(only) is null);
        return isTitle && ++_titles <= MaxTitles;
    }

    private string[] ReadHeader()
    {
        string[] names = new string[_table.FieldCount];
        for (int i = 0; i < names.Length; i++)
        {
            string name = _table.GetString(i);
            names[i] =
                name.Trim().Length == 0
                    ? ""
                    : RecordFields.Find(name)
                        ?? throw Header(
                            $"'{ByteText.Excerpt(name)}' is none of {RecordFields.Names}. Remove columns that do not belong to a record, "
                                + "and lines above the header that have several fields."
                        );
            if (names[i].Length > 0 && char.IsWhiteSpace(name[0]))
            {
                throw Header(
                    $"there is a space before '{name.Trim()}'. Remove the spaces after the separators: "
                        + "they would become part of the values."
                );
            }
        }

        return HasKeyAndValue(names) ? names : throw Header("key or value is missing.");
    }

    private ImportLineException Header(string what) =>
        new($"The first line must have the names of the columns, such as key,value or key,value,ttl: {what}")
        {
            Line = _table.LineNumber,
            IsLast = true,
        };

    private ImportRecord? ReadRecord(string[] names)
    {
        if (_table.FieldCount == 1 && _table.RawRecord.Trim(" \t"u8).IsEmpty)
        {
            return null;
        }

        string column = "";
        try
        {
            if (IsHeader())
            {
                throw new FormatException("The line is another header. Remove it, or import the files one after the other.");
            }

            var fields = new RecordFields(_table.LineNumber, _time);
            bool isEmpty = true;
            for (int i = 0; i < _table.FieldCount; i++)
            {
                column = i < names.Length ? names[i] : "";
                ReadOnlySpan<byte> text = _table.GetSpan(i);
                if (column.Length == 0 && !text.IsEmpty)
                {
                    throw new FormatException(
                        $"There is text in column {i + 1}, which has no name in the first line. Quote text that contains separators."
                    );
                }

                if (text.IsEmpty)
                {
                    fields.HasEmptyValue |= column.StartsWith("value", StringComparison.Ordinal);
                    continue;
                }

                isEmpty = false;
                fields.Set(column, text);
            }

            column = "";
            return isEmpty ? null : fields.ToRecord();
        }
        catch (FormatException e)
        {
            throw new ImportLineException(column.Length > 0 ? $"Column '{column}': {e.Message}" : e.Message, e)
            {
                Line = _table.LineNumber,
            };
        }
    }
}
