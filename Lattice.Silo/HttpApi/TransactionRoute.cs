using System.Text;
using Lattice.Node.Records;

namespace Lattice.Silo.HttpApi;

/// <summary><c>/v1/transactions</c></summary>
internal static class TransactionRoute
{
    // Twice the largest transaction that a cluster with the default limits accepts, which leaves room for base64 and field names.
    private const int MaxBytes = 8 << 20;

    public static async Task RunAsync(ApiCall call)
    {
        if (call.Http.Request.Headers is { IfMatch.Count: > 0 } or { IfNoneMatch.Count: > 0 })
        {
            throw new FormatException("A transaction has its conditions in 'compare'. Send it without If-Match and If-None-Match.");
        }

        Transaction transaction = Parse(await call.ReadBodyAsync(MaxBytes).ConfigureAwait(false));
        foreach (ReadOnlyMemory<byte> key in transaction.Keys)
        {
            call.CheckKey(key);
        }

        TransactionOutcome outcome = await transaction.RunAsync(call.Client, CancellationToken.None).ConfigureAwait(false);
        await call.ReplyAsync(TransactionReport.Of(outcome), RecordJson.ForHttp.TransactionReport).ConfigureAwait(false);
    }

    /// <exception cref="FormatException">The transaction is invalid.</exception>
    public static Transaction Parse(ReadOnlySpan<byte> body)
    {
        // Editors on Windows begin a file with it.
        ReadOnlySpan<byte> byteOrderMark = Encoding.UTF8.Preamble;
        return Transaction.Of(TransactionInput.Parse(body.StartsWith(byteOrderMark) ? body[byteOrderMark.Length..] : body));
    }
}
