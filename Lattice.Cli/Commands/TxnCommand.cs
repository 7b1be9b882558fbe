using System.Buffers;
using System.CommandLine;
using System.Globalization;
using System.IO.Pipelines;
using System.Text.Json;
using Lattice.Cli.Import;
using Lattice.Cli.Output;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Node.Settings;
using Lattice.Silo.Records;
using Command = System.CommandLine.Command;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice txn [FILE]</c>: runs a transaction in JSON.</summary>
internal static class TxnCommand
{
    private const string StandardInput = "-";

    // Larger than any request that a cluster accepts.
    private const int MaxBytes = 20 << 20;

    public static Command Create(Shell shell)
    {
        var file = new Argument<string>("FILE")
        {
            Description = "Transaction in JSON; - reads standard input",
            DefaultValueFactory = _ => StandardInput,
        };
        return DataCommand.Create(
            shell,
            "txn",
            "Runs a transaction: operations for the case that all conditions hold, and others for the case that one fails (exit code 1).",
            [file],
            async (call, cancellation) =>
            {
                Transaction transaction = await ReadAsync(shell, call.Parsed.GetRequiredValue(file), cancellation);
                TransactionOutcome outcome = await transaction.RunAsync(call.Client, cancellation);
                if (call.Json)
                {
                    shell.Out.WriteLine(JsonSerializer.Serialize(TransactionReport.Of(outcome), CliJson.Lines.TransactionReport));
                }
                else
                {
                    await PrintAsync(shell, outcome);
                }

                return outcome.Succeeded ? ExitCodes.Success : ExitCodes.Negative;
            }
        );
    }

    private static async Task<Transaction> ReadAsync(Shell shell, string file, CancellationToken cancellation)
    {
        PipeReader input = Utf8Input.Open(file == StandardInput ? shell.OpenInput() : File.OpenRead(file));
        ReadResult text = await input.ReadAtLeastAsync(MaxBytes + 1, cancellation);
        if (text.Buffer.Length > MaxBytes)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"The transaction has more than {HumanText.Bytes(MaxBytes)}, which is more than any cluster accepts. "
                    + "Nothing was done. Split it."
            );
        }

        byte[] json = text.Buffer.ToArray();
        if (Utf8Input.IsDamaged(json))
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"The transaction is not UTF-8 text. Nothing was done. {StrictText.Remedy}"
            );
        }

        try
        {
            return Transaction.Of(TransactionInput.Parse(json));
        }
        catch (FormatException e)
        {
            throw new CommandFailedException(ExitCodes.Negative, $"The transaction is invalid. Nothing was done. {e.Message}", e);
        }
    }

    private static async Task PrintAsync(Shell shell, TransactionOutcome outcome)
    {
        await shell.Out.WriteLineAsync(
            (outcome.Succeeded, outcome.Done) switch
            {
                (true, { } done) => string.Create(CultureInfo.InvariantCulture, $"revision {done.Revision}"),
                (_, { } done) => string.Create(CultureInfo.InvariantCulture, $"condition failed: 'else' done, revision {done.Revision}"),
                _ => "condition failed: nothing done",
            }
        );
        for (int i = 0; i < outcome.Operations.Count; i++)
        {
            if (outcome.Operations[i] is { Kind: OperationKind.Increment } add)
            {
                long sum = RecordExtensions.Sum(outcome.Done!.Records[i], add.Delta);
                await shell.Out.WriteLineAsync($"{ByteText.Escape(add.Key.Span)}\t{sum}");
            }
            else if (outcome.Operations[i].Kind == OperationKind.Get && outcome.Done!.Records[i] is { } record)
            {
                await shell.Out.WriteLineAsync($"{ByteText.Escape(outcome.Operations[i].Key.Span)}\t{ByteText.Escape(record.Value.Span)}");
            }
        }
    }
}
