using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Lattice.Silo.Records;
using Microsoft.AspNetCore.Http;
using RecordOperation = Lattice.Grains.Requests.OperationKind;

namespace Lattice.Silo.HttpApi;

/// <summary>
/// Executes a write once for its idempotency key (<c>docs/internals/transactions.md</c>). Its transaction also creates a receipt, and fails
/// if that exists. An answer that depends on the records is added to the receipt by a second write.
/// </summary>
/// <param name="call">The request. Its work continues if its caller leaves, because the caller's repetition needs the answer.</param>
/// <param name="key">Its key.</param>
/// <param name="recall">Returns the answer to a write of which only the revision and the branch are known.</param>
internal sealed class IdempotentWrite(ApiCall call, IdempotencyKey key, Func<ulong, TransactionBranch, WriteAnswer>? recall)
{
    public const string ReplayedHeader = "Idempotent-Replayed";

    private readonly ReceiptRecord _record = new(call, key);

    // The receipt that this request has created together with its operations, and its revision.
    private (Receipt Receipt, ulong Revision)? _created;

    /// <summary>A repetition does not send the operations of 'else' again, so nothing else checks its grants for them.</summary>
    private IReadOnlyList<Operation> Else { get; init; } = [];

    /// <summary>Answers a write of records, with or without an idempotency key.</summary>
    /// <param name="call">The request.</param>
    /// <param name="body">Its body.</param>
    /// <param name="write">Makes the write, of which at most one command succeeds and changes records.</param>
    /// <param name="recall">Returns the answer to a write of which only the revision and the branch are known.</param>
    /// <param name="otherwise">The operations of its branch 'else'.</param>
    public static async Task ServeAsync(
        ApiCall call,
        byte[] body,
        Func<CommandRunner, Task<WriteAnswer>> write,
        Func<ulong, TransactionBranch, WriteAnswer> recall,
        IReadOnlyList<Operation>? otherwise = null
    )
    {
        Task<WriteAnswer> answer = IdempotencyKey.Of(call, body) is { } key
            ? new IdempotentWrite(call, key, recall) { Else = otherwise ?? [] }.WriteAsync(write)
            : write((command, _) => call.Client.ExecuteAsync(command, call.Aborted));
        await call.ReplyAsync(await answer.ConfigureAwait(false)).ConfigureAwait(false);
    }

    /// <summary>
    /// Answers a request about a lease, with or without an idempotency key. Concurrent repetitions may each execute it, which does no harm:
    /// all get the first answer, and an unused lease ends by itself.
    /// </summary>
    public static async Task ServeAsync(ApiCall call, Func<Task<WriteAnswer>> write)
    {
        Task<WriteAnswer> answer = IdempotencyKey.Of(call, body: []) is { } key
            ? new IdempotentWrite(call, key, recall: null).WriteUnlessKnownAsync(write)
            : write();
        await call.ReplyAsync(await answer.ConfigureAwait(false)).ConfigureAwait(false);
    }

    private async Task<WriteAnswer> WriteAsync(Func<CommandRunner, Task<WriteAnswer>> write)
    {
        WriteAnswer answer;
        try
        {
            answer = await write(ExecuteAsync).ConfigureAwait(false);
        }
        catch (RepetitionException repetition)
        {
            return await ReplayAsync(repetition.Found).ConfigureAwait(false);
        }
        catch (LatticeException e) when (e is LatticeQuotaException or LatticeDiskFullException or LatticeLeaseExpiredException)
        {
            // These rejections come before the receipt is compared, and the first attempt may have preceded their cause.
            if (await _record.FindAsync().ConfigureAwait(false) is { } found)
            {
                return await ReplayAsync(found).ConfigureAwait(false);
            }

            throw;
        }

        return _created switch
        {
            null => await StoreVerdictAsync(answer).ConfigureAwait(false),
            ({ AwaitsAnswer: true }, var revision) => await StoreAppliedAsync(answer, revision).ConfigureAwait(false),
            _ => answer,
        };
    }

    private async Task<WriteAnswer> WriteUnlessKnownAsync(Func<Task<WriteAnswer>> write)
    {
        if (await _record.FindAsync().ConfigureAwait(false) is { } found)
        {
            return await ReplayAsync(found).ConfigureAwait(false);
        }

        WriteAnswer answer = await write().ConfigureAwait(false);
        return await StoreAppliedAsync(answer, revision: null).ConfigureAwait(false);
    }

    /// <summary>Executes a command together with the creation of the receipt. The result is that of the command alone.</summary>
    /// <exception cref="RepetitionException">The receipt exists, so nothing was done.</exception>
    private async Task<CommandResult> ExecuteAsync(Command command, TransactionBranch branch)
    {
        if (command.Operations.All(operation => operation.Kind == RecordOperation.Get))
        {
            return await call.Client.ExecuteAsync(command).ConfigureAwait(false);
        }

        bool isAnsweredByRevision =
            branch == TransactionBranch.Then && command.Operations.All(operation => operation.Kind == RecordOperation.Put);
        var receipt = new Receipt(key.Request, branch, AwaitsAnswer: !isAnsweredByRevision);
        (CommandResult result, LatticeRecord? found) = await _record.CreateWithAsync(command, receipt).ConfigureAwait(false);
        if (result.Status == CommandStatus.Done)
        {
            _created = (receipt, result.Revision);
        }

        return found is null ? result : throw new RepetitionException(found);
    }

    /// <summary>Without this receipt, a delayed repetition could succeed after the caller has learned that its condition failed.</summary>
    private async Task<WriteAnswer> StoreVerdictAsync(WriteAnswer answer)
    {
        LatticeRecord? faster = await _record.StoreAsync(answer, revision: null).ConfigureAwait(false);
        return faster is null ? answer : await ReplayAsync(faster).ConfigureAwait(false);
    }

    /// <summary>For a write that has been applied. Its caller has to learn that, whatever becomes of the receipt.</summary>
    private async Task<WriteAnswer> StoreAppliedAsync(WriteAnswer answer, ulong? revision)
    {
        try
        {
            LatticeRecord? faster = await _record.StoreAsync(answer, revision).ConfigureAwait(false);
            return faster is null || revision is not null ? answer : await ReplayAsync(faster).ConfigureAwait(false);
        }
        catch (LatticeException)
        {
            return answer;
        }
    }

    private async Task<WriteAnswer> ReplayAsync(LatticeRecord found)
    {
        (Receipt receipt, ulong revision) = await _record.AwaitAnswerAsync(found).ConfigureAwait(false);
        if (receipt.Branch == TransactionBranch.Else && !MayReadElse())
        {
            throw new ProblemException(
                StatusCodes.Status403Forbidden,
                "forbidden",
                "The first request with this key has taken the branch 'else', whose keys the token may no longer read."
            );
        }

        call.Http.Response.Headers[ReplayedHeader] = "true";
        if (receipt.Answer is null)
        {
            return recall!(revision, receipt.Branch);
        }

        return LostAnswer.FindFormer(receipt.Answer) is { } former ? recall!(former.Revision ?? 0, receipt.Branch) : receipt.Answer;
    }

    private bool MayReadElse() => call.Token is not { } token || Else.All(operation => Permissions.Of(token).MayRead(operation.Key.Span));

    private sealed class RepetitionException(LatticeRecord found) : Exception("The idempotency key has a receipt.")
    {
        public LatticeRecord Found => found;
    }
}
