using System.IO.Pipelines;
using System.Text;
using Lattice.Node.Settings;

namespace Lattice.Cli.Import;

/// <summary>Passes the text of a file on as UTF-8. A damaged character stays in its line, for <see cref="IsDamaged"/>.</summary>
internal static class Utf8Input
{
    /// <summary>Reading from a terminal or a pipe cannot be cancelled. Reading from the returned pipe can.</summary>
    /// <param name="input">The bytes; closed at their end.</param>
    public static PipeReader Open(Stream input)
    {
        var pipe = new Pipe();
        _ = Task.Run(() => PumpAsync(input, pipe.Writer));
        return pipe.Reader;
    }

    public static bool IsDamaged(ReadOnlySpan<byte> text) => text.Contains((byte)StrictText.Damage);

    private static async Task PumpAsync(Stream input, PipeWriter output)
    {
        Exception? failure = null;
        try
        {
            using StreamReader text = StrictText.Open(input);
            Encoder utf8 = Encoding.UTF8.GetEncoder();
            char[] piece = new char[32 << 10];
            while (await text.ReadAsync(piece) is > 0 and int read)
            {
                StrictText.MarkDamage(text, piece.AsSpan(0, read));
                utf8.Convert(piece.AsSpan(0, read), output, flush: false, out _, out _);
                if ((await output.FlushAsync()).IsCompleted)
                {
                    // The reader has closed the pipe, and the input may be endless.
                    break;
                }
            }
        }
        catch (Exception e)
        {
            // The reader gets the exception.
            failure = e;
        }

        await output.CompleteAsync(failure);
    }
}
