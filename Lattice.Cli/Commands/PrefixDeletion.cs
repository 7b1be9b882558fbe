using System.Globalization;
using System.Text.Json;
using Lattice.Cli.Operations;
using Lattice.Client;
using Lattice.Grains;
using Lattice.Silo.Records;

namespace Lattice.Cli.Commands;

/// <summary>Deletes all records with a prefix, after a confirmation.</summary>
internal static class PrefixDeletion
{
    // Enough to fill batches for every group, and few enough not to delay other clients.
    private const int Parallelism = 1024;

    /// <summary>Counts the records, asks for confirmation and deletes them.</summary>
    public static async Task<int> RunAsync(DataInvocation call, byte[] prefix, bool isAgreed, CancellationToken cancellation)
    {
        string which = prefix.Length == 0 ? "" : $" whose keys begin with '{ByteText.Escape(prefix)}'";
        long found = await CountCommand.CountAsync(call.Client, prefix, cancellation);
        if (found > 0)
        {
            string warning = string.Create(
                CultureInfo.InvariantCulture,
                $"This deletes {found} {(found == 1 ? "record" : "records")}{which}, and any that are written meanwhile."
            );

            // Scripts with an unset variable pass an empty prefix. --yes does not confirm that.
            OperationConfirmation.Require(
                call.Shell,
                new OperationPlan { Warning = warning, Confirmation = "yes" },
                isAgreed && prefix.Length > 0
            );
        }

        long removed = await RemoveAsync(call.Client, prefix, which, cancellation);
        if (call.Json)
        {
            call.Shell.Out.WriteLine(JsonSerializer.Serialize(PrefixReport.Of(prefix, removed), CliJson.Lines.PrefixReport));
        }
        else if (removed > 0)
        {
            call.Shell.Out.WriteLine(
                string.Create(CultureInfo.InvariantCulture, $"deleted {removed} {(removed == 1 ? "record" : "records")}")
            );
        }
        else
        {
            call.Shell.Error.WriteLine($"lattice: There are no records{which}; nothing was deleted.");
        }

        return removed > 0 ? ExitCodes.Success : ExitCodes.Negative;
    }

    private static async Task<long> RemoveAsync(LatticeClient client, byte[] prefix, string which, CancellationToken cancellation)
    {
        (ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) = KeyRange.Prefix(prefix);
        long removed = 0;
        try
        {
            await Parallel.ForEachAsync(
                client.ScanAsync(from, to, keysOnly: true, cancellation: cancellation),
                new ParallelOptions { MaxDegreeOfParallelism = Parallelism, CancellationToken = cancellation },
                async (record, _) =>
                {
                    // Requests in flight are awaited even after an interrupt, so that the count is right.
                    if (await client.DeleteAsync(record.Key, CancellationToken.None))
                    {
                        Interlocked.Increment(ref removed);
                    }
                }
            );
            return removed;
        }
        catch (LatticeException e) when (e is not LatticeAccessException)
        {
            throw new CommandFailedException(
                ExitCodes.Unavailable,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{removed} records{which} were deleted, then: {e.Message} Repeat the command to delete the rest."
                ),
                e
            );
        }
    }
}
