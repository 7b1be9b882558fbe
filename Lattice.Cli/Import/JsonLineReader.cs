using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using Lattice.Cli.Output;
using Lattice.Silo.Records;

namespace Lattice.Cli.Import;

/// <summary>Reads the output of <c>lattice scan --json</c>: one JSON object per line.</summary>
internal sealed class JsonLineReader(PipeReader input, TimeProvider time) : IRecordReader
{
    private const string Example = """{"key":"a","value":"1"}""";

    private long _lines;
    private long _searched;
    private byte _terminator;

    /// <inheritdoc/>
    public async ValueTask<ImportRecord?> ReadAsync(CancellationToken cancellation)
    {
        while (true)
        {
            ReadResult read = await input.ReadAsync(cancellation);
            ReadOnlySequence<byte> text = read.Buffer;
            SequencePosition? end = FindLineEnd(text.Slice(_searched));
            if (end is null && text.Length > ImportSource.MaxRecordBytes)
            {
                input.AdvanceTo(text.Start);
                throw new ImportLineException(
                    $"The line has more than {HumanText.Bytes(ImportSource.MaxRecordBytes)}, more than any record. "
                        + "Write each record on its own line."
                )
                {
                    Line = _lines + 1,
                    IsLast = true,
                };
            }

            if (end is null && !read.IsCompleted)
            {
                _searched = text.Length;
                input.AdvanceTo(text.Start, text.End);
                continue;
            }

            if (text.IsEmpty)
            {
                return null;
            }

            _searched = 0;
            byte terminator = end is { } at ? text.Slice(at).FirstSpan[0] : (byte)0;

            // CR LF is one line end.
            _lines += _terminator == '\r' && text.FirstSpan is [(byte)'\n', ..] ? 0 : 1;
            _terminator = terminator;
            try
            {
                if (Parse(text.Slice(text.Start, end ?? text.End)) is { } record)
                {
                    return record;
                }
            }
            finally
            {
                input.AdvanceTo(end is { } last ? text.GetPosition(1, last) : text.End);
            }
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => input.CompleteAsync();

    /// <summary>Returns the number of the character that contains a byte, from 1.</summary>
    private static long ColumnAt(ReadOnlySpan<byte> line, long offset) =>
        Encoding.UTF8.GetCharCount(line[..(int)Math.Clamp(offset, 0, line.Length)]) + 1;

    private static SequencePosition? FindLineEnd(ReadOnlySequence<byte> text)
    {
        var reader = new SequenceReader<byte>(text);
        return reader.TryAdvanceToAny("\r\n"u8, advancePastDelimiter: false) ? reader.Position : null;
    }

    private ImportRecord? Parse(ReadOnlySequence<byte> text)
    {
        ReadOnlySpan<byte> line = text.IsSingleSegment ? text.FirstSpan : text.ToArray();
        if (line.Trim(" \t\r"u8).IsEmpty)
        {
            return null;
        }

        if (Utf8Input.IsDamaged(line))
        {
            throw ImportSource.NotUtf8(_lines);
        }

        var reader = new Utf8JsonReader(line);
        try
        {
            return Parse(ref reader);
        }
        catch (JsonException e)
        {
            throw new ImportLineException($"The line is not a JSON object such as {Example}. To convert a JSON array: jq -c '.[]'.", e)
            {
                Line = _lines,
                Column = ColumnAt(line, e.BytePositionInLine ?? 0),
            };
        }
        catch (FormatException e)
        {
            throw new ImportLineException(e.Message, e) { Line = _lines, Column = ColumnAt(line, reader.TokenStartIndex) };
        }
    }

    private ImportRecord Parse(ref Utf8JsonReader reader)
    {
        reader.Read();
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            throw new JsonException();
        }

        var fields = new RecordFields(_lines, time);
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            string name = reader.GetString()!;
            reader.Read();
            if (reader.TokenType == JsonTokenType.String)
            {
                fields.Set(name, Unescape(ref reader));
            }
            else if (reader.TokenType == JsonTokenType.Number && name is "ttl" or "revision" or "lease")
            {
                fields.Set(name, reader.ValueSpan);
            }
            else if (reader.TokenType is JsonTokenType.True or JsonTokenType.False && name is "isNew")
            {
                fields.Set(name, reader.ValueSpan);
            }
            else if (
                reader.TokenType != JsonTokenType.Null
                || name.StartsWith("key", StringComparison.Ordinal)
                || name.StartsWith("value", StringComparison.Ordinal)
            )
            {
                throw new FormatException($"'{ByteText.Excerpt(name)}' must be a string, as in {Example}.");
            }
        }

        // Reject text after the object.
        reader.Read();
        return fields.ToRecord();
    }

    private static ReadOnlySpan<byte> Unescape(ref Utf8JsonReader reader)
    {
        if (!reader.ValueIsEscaped)
        {
            return reader.ValueSpan;
        }

        byte[] text = new byte[reader.ValueSpan.Length];
        try
        {
            return text.AsSpan(0, reader.CopyString(text));
        }
        catch (InvalidOperationException e)
        {
            throw new FormatException(
                "The text has an unpaired surrogate (\\uD800 to \\uDFFF). Use keyBase64 or valueBase64 for bytes that are not text.",
                e
            );
        }
    }
}
