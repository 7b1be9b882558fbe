using Lattice.Client;
using Lattice.Grains.Requests;
using RecordOperation = Lattice.Grains.Requests.OperationKind;

namespace Lattice.Silo.Records;

/// <summary>The outcome of a transaction.</summary>
/// <param name="Succeeded">Whether the conditions held.</param>
/// <param name="Revision">Revision of the written records; null if nothing was applied.</param>
/// <param name="Compare">If the conditions failed: each condition with the present record.</param>
/// <param name="Results">Result of each applied operation.</param>
public sealed record TransactionReport(
    bool Succeeded,
    ulong? Revision,
    IReadOnlyList<RecordReport>? Compare,
    IReadOnlyList<RecordReport> Results
)
{
    /// <summary>Only nodes of version 0.6.0 set it, for a repetition whose first results were not kept.</summary>
    public bool? ResultsLost { get; init; }

    /// <summary>Derives the report from the branch and the revision; null unless the transaction has only puts.</summary>
    internal static TransactionReport? Recall(Transaction transaction, TransactionBranch branch, ulong? revision) =>
        branch == TransactionBranch.Then
        && revision is { } written
        && transaction.Then.All(operation => operation.Kind == RecordOperation.Put)
            ? new TransactionReport(true, written, null, [.. transaction.Then.Select(put => Of(put, record: null, written))])
            : null;

    public static TransactionReport Of(TransactionOutcome outcome) =>
        new(
            outcome.Succeeded,
            outcome.Done?.Revision,
            outcome.Succeeded
                ? null
                :
                [
                    .. outcome.Transaction.Conditions.Select(
                        (c, i) => Found(c.Key, outcome.Compared.Records[i]) with { Succeeded = outcome.Compared.Held[i] }
                    ),
                ],
            [.. outcome.Operations.Select((o, i) => Of(o, outcome.Done!.Records[i], outcome.Done.Revision))]
        );

    private static RecordReport Of(Operation operation, LatticeRecord? record, ulong revision) =>
        operation.Kind switch
        {
            RecordOperation.Put => RecordReport.Of(operation.Key.Span) with { Revision = revision },
            RecordOperation.Delete => RecordReport.Of(operation.Key.Span) with { Deleted = record is not null },
            RecordOperation.Increment => RecordReport.Of(operation.Key.Span) with
            {
                Revision = revision,
                Value = $"{RecordExtensions.Sum(record, operation.Delta)}",
            },
            RecordOperation.Expire => RecordReport.Of(operation.Key.Span) with { Found = record is not null },
            _ => Found(operation.Key, record),
        };

    private static RecordReport Found(ReadOnlyMemory<byte> key, LatticeRecord? record)
    {
        RecordReport report = RecordReport.Of(key.Span) with
        {
            Found = record is not null,
            Revision = record?.Revision,
            Expires = record?.ExpiresAt,
        };
        return record is null ? report : report.WithValue(record.Value.Span);
    }
}
