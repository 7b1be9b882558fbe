using System.CommandLine;
using System.Text;
using System.Text.Json;
using Lattice.Client;
using Lattice.Node.Settings;
using Lattice.Silo.Records;

namespace Lattice.Cli.Commands;

/// <summary>One invocation of a data command.</summary>
internal sealed record DataInvocation(Shell Shell, ParseResult Parsed, LatticeClient Client, bool Json, bool KeysAreBase64)
{
    private static int LargestValue => (int)SettingsSchema.Find("limits", "max_value_bytes")!.Max;

    /// <summary>Decodes a key argument.</summary>
    public byte[] Key(string text) => Key(text, KeysAreBase64);

    /// <summary>Decodes a key argument, for commands without a cluster.</summary>
    public static byte[] Key(string text, bool isBase64)
    {
        try
        {
            return isBase64 ? Convert.FromBase64String(text) : Encoding.UTF8.GetBytes(text);
        }
        catch (FormatException e)
        {
            throw new CommandFailedException(ExitCodes.Usage, $"'{text}' is not base64, as --key-base64 requires. Nothing was done.", e);
        }
    }

    /// <summary>Returns the bytes of a value argument. <c>-</c> reads standard input.</summary>
    public async Task<byte[]> ValueAsync(string text, CancellationToken cancellation)
    {
        if (text is not "-")
        {
            return Encoding.UTF8.GetBytes(text);
        }

        using Stream input = Shell.OpenInput();

        // Reading from a terminal or a pipe cannot be cancelled. If the command is interrupted, it ends without waiting for it.
        Task<byte[]?> reading = Task.Run(() => BoundedInput.Read(input, LargestValue), CancellationToken.None);
        return await reading.WaitAsync(cancellation)
            ?? throw new CommandFailedException(
                ExitCodes.Negative,
                $"The value on standard input is longer than {LargestValue} bytes, the maximum of every cluster (max_value_bytes). "
                    + "Nothing was written. Split it over several keys."
            );
    }

    /// <summary>Prints a value unchanged. On a terminal, a newline follows.</summary>
    public async Task PrintAsync(ReadOnlyMemory<byte> value, CancellationToken cancellation)
    {
        Stream output = Shell.OpenOutput();
        await using (output)
        {
            await output.WriteAsync(value, cancellation);
            if (Shell.IsTerminal)
            {
                await output.WriteAsync("\n"u8.ToArray(), cancellation);
            }
        }
    }

    /// <summary>Prints a JSON document on one line.</summary>
    public Task PrintAsync(RecordReport report) => Shell.Out.WriteLineAsync(JsonSerializer.Serialize(report, CliJson.Lines.RecordReport));
}
