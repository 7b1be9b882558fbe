using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Lattice.Client;
using Lattice.Client.Core.Recipes;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice count [PREFIX]</c>: counts records.</summary>
internal static class CountCommand
{
    public static Command Create(Shell shell)
    {
        var prefix = new Argument<string?>("PREFIX") { Description = "Only keys with this prefix", Arity = ArgumentArity.ZeroOrOne };
        return DataCommand.Create(
            shell,
            "count",
            "Counts records, without transferring their values.",
            [prefix],
            async (call, cancellation) =>
            {
                byte[] wanted = call.Key(call.Parsed.GetValue(prefix) ?? "");
                long records = await CountAsync(call.Client, wanted, cancellation);
                call.Shell.Out.WriteLine(
                    call.Json
                        ? JsonSerializer.Serialize(PrefixReport.Of(wanted, records), CliJson.Lines.PrefixReport)
                        : records.ToString(CultureInfo.InvariantCulture)
                );
                return ExitCodes.Success;
            }
        );
    }

    /// <summary>Counts the records whose keys have a prefix.</summary>
    public static async Task<long> CountAsync(LatticeClient client, byte[] prefix, CancellationToken cancellation)
    {
        (ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) = KeyRange.Prefix(prefix);
        return await ILimitedScans.Of(client, new KeyRange(from, to), wanted: 0, keysOnly: true, cancellation).LongCountAsync(cancellation);
    }
}
