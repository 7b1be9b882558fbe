using System.Text;
using Lattice.Grains.Requests;
using Lattice.Node.LifeCycle;
using Lattice.Silo.Records;
using Microsoft.AspNetCore.Http;
using RecordOperation = Lattice.Grains.Requests.OperationKind;

namespace Lattice.Silo.HttpApi;

/// <summary><c>/v1/transactions</c></summary>
internal static class TransactionRoute
{
    // Twice the largest transaction that a cluster with the default limits accepts, which leaves room for base64 and field names.
    private const int MaxBytes = 8 << 20;

    // More than the encoding adds to the key and the value of a condition or an operation.
    private const int OverheadBytes = 128;

    public static async Task RunAsync(ApiCall call)
    {
        if (call.Http.Request.Headers is { IfMatch.Count: > 0 } or { IfNoneMatch.Count: > 0 })
        {
            throw new FormatException("A transaction has its conditions in 'compare'. Send it without If-Match and If-None-Match.");
        }

        byte[] body = await call.ReadBodyAsync(MaxBytes).ConfigureAwait(false);
        Transaction transaction = Parse(body);
        foreach (ReadOnlyMemory<byte> key in transaction.Keys)
        {
            call.CheckKey(key);
        }

        CheckBranch("then", transaction.Conditions, transaction.Then, call);
        CheckBranch("else", transaction.Conditions, transaction.Else, call);
        if (transaction.Then.Concat(transaction.Else).All(operation => operation.Kind == RecordOperation.Get))
        {
            // Like any read, it can be repeated without a receipt.
            WriteAnswer read = await WriteAsync((command, _) => call.Client.ExecuteAsync(command, call.Aborted)).ConfigureAwait(false);
            await call.ReplyAsync(read).ConfigureAwait(false);
            return;
        }

        await IdempotentWrite
            .ServeAsync(call, body, WriteAsync, (revision, branch) => Recall(transaction, branch, revision), transaction.Else)
            .ConfigureAwait(false);

        async Task<WriteAnswer> WriteAsync(CommandRunner execute)
        {
            TransactionOutcome outcome = await transaction.RunAsync(execute).ConfigureAwait(false);
            TransactionBranch branch = outcome.Succeeded ? TransactionBranch.Then : TransactionBranch.Else;
            return WriteAnswer.Of(TransactionReport.Of(outcome), RecordJson.ForHttp.TransactionReport) with
            {
                Branch = branch,
                Shorten = () => Recall(transaction, branch, outcome.Done?.Revision),
            };
        }
    }

    /// <exception cref="FormatException">The transaction is invalid.</exception>
    public static Transaction Parse(ReadOnlySpan<byte> body)
    {
        // Editors on Windows begin a file with it.
        ReadOnlySpan<byte> byteOrderMark = Encoding.UTF8.Preamble;
        return Transaction.Of(TransactionInput.Parse(body.StartsWith(byteOrderMark) ? body[byteOrderMark.Length..] : body));
    }

    /// <summary>Returns the answer to a transaction of which only the branch and the revision are known.</summary>
    private static WriteAnswer Recall(Transaction transaction, TransactionBranch branch, ulong? revision)
    {
        bool succeeded = branch == TransactionBranch.Then;
        bool writes = (succeeded ? transaction.Then : transaction.Else).Any(operation => operation.Kind != RecordOperation.Get);
        WriteAnswer answer = TransactionReport.Recall(transaction, branch, revision) is { } report
            ? WriteAnswer.Of(report, RecordJson.ForHttp.TransactionReport)
            : LostAnswer.Of(writes, succeeded, revision);
        return answer with { Branch = branch };
    }

    /// <summary>The cluster would find these mistakes only when the branch runs, and the size only for each group's part.</summary>
    private static void CheckBranch(string name, IReadOnlyList<Condition> conditions, IReadOnlyList<Operation> operations, ApiCall call)
    {
        HashSet<string> written = new(StringComparer.Ordinal);
        if (operations.Any(o => o.Kind != RecordOperation.Get && !written.Add(Encoding.Latin1.GetString(o.Key.Span))))
        {
            throw new FormatException($"'{name}' writes a key twice. Keep one of the operations.");
        }

        int limit = ReplicaOptions.MaxEntryBytes(call.Limits.MaxValueBytes);
        int bytes =
            conditions.Sum(c => c.Key.Length + c.Value.Length + OverheadBytes)
            + operations.Sum(o => o.Key.Length + o.Value.Length + OverheadBytes);
        if (bytes > limit)
        {
            throw new ProblemException(
                StatusCodes.Status413PayloadTooLarge,
                "too-large",
                $"'compare' and '{name}' take {bytes} bytes, but the limit is {limit}. Nothing was done. Split the transaction."
            );
        }
    }
}
