using Lattice.Client;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Microsoft.AspNetCore.Http;

namespace Lattice.Silo.HttpApi;

/// <summary>Reads and writes the record that has the receipt of one idempotency key.</summary>
internal sealed class ReceiptRecord(ApiCall call, IdempotencyKey key)
{
    private static readonly TimeSpan Retention = TimeSpan.FromHours(1);

    // The first request has this long to add its answer. After that, its node has probably failed.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AnswerPause = TimeSpan.FromMilliseconds(50);

    /// <exception cref="ProblemException">The disks are too full even for this read, which passes through the log.</exception>
    public async Task<LatticeRecord?> FindAsync()
    {
        try
        {
            return (await SendAsync([], [Operation.Get(key.Record)]).ConfigureAwait(false)).Records[0];
        }
        catch (LatticeDiskFullException e)
        {
            throw new ProblemException(Problems.WithoutReceipt(Problems.Of(e, isWrite: true)!));
        }
    }

    /// <summary>Executes a command and creates the receipt, both or neither.</summary>
    /// <returns>The result of the command alone, and the record if it has existed before.</returns>
    public async Task<(CommandResult Result, LatticeRecord? Found)> CreateWithAsync(Command command, Receipt receipt)
    {
        CommandResult result = await SendAsync(
                [.. command.Conditions, Condition.IsAbsent(key.Record)],
                [.. command.Operations, Operation.Put(key.Record, receipt.Encode(), Retention)]
            )
            .ConfigureAwait(false);
        LatticeRecord? found = result.Status == CommandStatus.Done ? null : result.Records[^1];
        return (result with { Records = [.. result.Records.SkipLast(1)], Held = [.. result.Held.SkipLast(1)] }, found);
    }

    /// <summary>Stores an answer. Returns the record instead if another request has written it.</summary>
    /// <param name="answer">The answer.</param>
    /// <param name="revision">That of the receipt which the request has created; null: it has created none.</param>
    public async Task<LatticeRecord?> StoreAsync(WriteAnswer answer, ulong? revision)
    {
        byte[] value = Encode(answer);
        if (answer.Shorten is not { } shorten)
        {
            return await StoreAsync(value, revision).ConfigureAwait(false);
        }

        if (value.Length > call.Limits.MaxValueBytes)
        {
            return await StoreAsync(Encode(shorten()), revision).ConfigureAwait(false);
        }

        try
        {
            return await StoreAsync(value, revision).ConfigureAwait(false);
        }
        catch (LatticeException e) when (e is LatticeQuotaException { Quota: AccessRefusal.BytesQuota } or LatticeDiskFullException)
        {
            // A token at its quota, and a group below its reserve, can still store a small receipt.
            return await StoreAsync(Encode(shorten()), revision).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the receipt and its revision, once it has its answer or has waited too long for it.</summary>
    /// <exception cref="ProblemException">The receipt is of another request.</exception>
    public async Task<(Receipt Receipt, ulong Revision)> AwaitAnswerAsync(LatticeRecord found)
    {
        Receipt receipt = Read(found);
        for (TimeSpan waited = default; receipt.AwaitsAnswer && waited < AnswerTimeout; waited += AnswerPause)
        {
            await Task.Delay(AnswerPause, call.Aborted).ConfigureAwait(false);
            found = await FindAsync().ConfigureAwait(false) ?? found;
            receipt = Read(found);
        }

        return (receipt, found.Revision);
    }

    private byte[] Encode(WriteAnswer answer) => new Receipt(key.Request, answer.Branch, AwaitsAnswer: false, answer).Encode();

    private async Task<LatticeRecord?> StoreAsync(byte[] value, ulong? revision)
    {
        Condition unchanged = revision is { } own ? Condition.HasRevision(key.Record, own) : Condition.IsAbsent(key.Record);
        CommandResult result = await SendAsync([unchanged], [Operation.Put(key.Record, value, Retention)]).ConfigureAwait(false);
        return result.Status == CommandStatus.ConditionFailed ? result.Records[0] : null;
    }

    private Receipt Read(LatticeRecord found) =>
        Receipt.Decode(found.Value) is { } receipt && receipt.Request == key.Request
            ? receipt
            : throw new ProblemException(
                StatusCodes.Status422UnprocessableEntity,
                "idempotency-key-reused",
                $"This {IdempotencyKey.Header} was used for another request. Nothing was done. Use a new one for each request."
            );

    // Only a step of a transaction may name a system record.
    private Task<CommandResult> SendAsync(Condition[] conditions, Operation[] operations) =>
        call.Client.ExecuteAsync(new Command(conditions, operations) { Step = TransactionStep.Execute });
}
