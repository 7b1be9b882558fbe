using System.Buffers;
using System.IO.Pipelines;
using Lattice.Node.Settings;

namespace Lattice.Cli.Import;

/// <summary>Detects the format of an import and opens it.</summary>
internal static class ImportSource
{
    /// <summary>
    /// Maximum size of a record in a file: the largest key and value of any cluster (3 MiB), with each byte escaped in JSON.
    /// </summary>
    public const int MaxRecordBytes = 20 << 20;

    // Limit for empty lines before the first record.
    private const int MaxBlankBytes = 4096;

    /// <summary>Opens the input. A file that begins with a brace or a bracket is JSON, any other a table.</summary>
    /// <param name="input">The file; closed with the reader.</param>
    /// <param name="time">Clock for the expiry of records.</param>
    /// <param name="cancellation">Cancels reading.</param>
    public static async Task<IRecordReader> OpenAsync(Stream input, TimeProvider time, CancellationToken cancellation)
    {
        PipeReader text = Utf8Input.Open(input);
        bool isJson = await PeekAsync(text, cancellation) is (byte)'{' or (byte)'[';
        return isJson ? new JsonLineReader(text, time) : new TableReader(text.AsStream(), time);
    }

    public static ImportLineException NotUtf8(long line) =>
        new($"The line is damaged or cut off, or the file is not UTF-8. {StrictText.Remedy}") { Line = line, IsLast = true };

    private static async Task<byte> PeekAsync(PipeReader text, CancellationToken cancellation)
    {
        while (true)
        {
            ReadResult start = await text.ReadAsync(cancellation);
            byte first = FirstOf(start.Buffer);
            if (first != 0 || start.IsCompleted || start.Buffer.Length > MaxBlankBytes)
            {
                text.AdvanceTo(start.Buffer.Start);
                return first;
            }

            text.AdvanceTo(start.Buffer.Start, start.Buffer.End);
        }
    }

    /// <summary>Returns the first character that is not white space; 0 if there is none.</summary>
    private static byte FirstOf(ReadOnlySequence<byte> text)
    {
        var reader = new SequenceReader<byte>(text);
        reader.AdvancePastAny(" \t\r\n"u8);
        return reader.TryPeek(out byte first) ? first : (byte)0;
    }
}
