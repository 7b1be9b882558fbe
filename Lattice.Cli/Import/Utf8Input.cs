using System.Buffers;
using System.IO.Pipelines;
using System.Text;

namespace Lattice.Cli.Import;

/// <summary>Converts text input to UTF-8 without a byte-order mark. Windows PowerShell and spreadsheets write UTF-16.</summary>
internal static class Utf8Input
{
    /// <summary>Opens the input.</summary>
    /// <param name="input">The bytes; closed with the reader.</param>
    /// <param name="cancellation">Cancels reading.</param>
    public static async Task<PipeReader> OpenAsync(Stream input, CancellationToken cancellation)
    {
        // Reading from a terminal or a pipe cannot be cancelled. Reading from this intermediate pipe can.
        var pipe = new Pipe();
        _ = PumpAsync(input, pipe.Writer);
        ReadResult start = await pipe.Reader.ReadAtLeastAsync(4, cancellation);
        (Encoding? encoding, int markBytes) = Detect(start.Buffer.Slice(0, Math.Min(4, start.Buffer.Length)).ToArray());
        pipe.Reader.AdvanceTo(start.Buffer.GetPosition(markBytes));
        return encoding is null
            ? pipe.Reader
            : PipeReader.Create(Encoding.CreateTranscodingStream(pipe.Reader.AsStream(), encoding, Encoding.UTF8));
    }

    private static async Task PumpAsync(Stream input, PipeWriter output)
    {
        Exception? failure = null;
        try
        {
            await using (input)
            {
                await input.CopyToAsync(output);
            }
        }
        catch (Exception e)
        {
            // The reader gets the exception.
            failure = e;
        }

        await output.CompleteAsync(failure);
    }

    /// <summary>
    /// Detects the encoding (null for UTF-8) and the length of its byte-order mark. Without a mark, UTF-16 is recognized by the
    /// first character, which is always ASCII.
    /// </summary>
    private static (Encoding? Encoding, int MarkBytes) Detect(byte[] start) =>
        start switch
        {
            [0xEF, 0xBB, 0xBF, ..] => (null, 3),
            [0xFF, 0xFE, 0, 0] => (new UTF32Encoding(bigEndian: false, byteOrderMark: false, throwOnInvalidCharacters: true), 4),
            [0xFF, 0xFE, ..] => (new UnicodeEncoding(bigEndian: false, byteOrderMark: false, throwOnInvalidBytes: true), 2),
            [0xFE, 0xFF, ..] => (new UnicodeEncoding(bigEndian: true, byteOrderMark: false, throwOnInvalidBytes: true), 2),
            [not 0, 0, ..] => (new UnicodeEncoding(bigEndian: false, byteOrderMark: false, throwOnInvalidBytes: true), 0),
            [0, not 0, ..] => (new UnicodeEncoding(bigEndian: true, byteOrderMark: false, throwOnInvalidBytes: true), 0),
            _ => (null, 0),
        };
}
