using System.Text.Json;
using Lattice.Silo.Records;
using Microsoft.AspNetCore.Http;

namespace Lattice.Silo.HttpApi;

/// <summary>The error for a repetition whose first answer was not kept. A caller takes the status 200 for complete results.</summary>
internal static class LostAnswer
{
    /// <param name="isApplied">Whether the first request has written.</param>
    /// <param name="succeeded">Whether the conditions of a transaction held; null for other requests.</param>
    /// <param name="revision">Revision of the write, if it is known.</param>
    public static WriteAnswer Of(bool isApplied, bool? succeeded, ulong? revision)
    {
        ProblemReport problem = Problems.NotApplied(
            StatusCodes.Status410Gone,
            "answer-lost",
            $"The first request with this {IdempotencyKey.Header} {(isApplied ? "was applied" : "has written nothing")}, but its answer is "
                + "not available: its node has failed, or there was no space for it. It is not executed again. Read the records."
        ) with
        {
            Outcome = isApplied ? ProblemReport.Applied : ProblemReport.NotApplied,
            Succeeded = succeeded,
            Revision = isApplied ? revision : null,
        };
        return WriteAnswer.Of(problem, RecordJson.ForHttp.ProblemReport) with { Status = problem.Status };
    }

    /// <summary>Returns the report without results that version 0.6.0 has stored with the status 200; null for other answers.</summary>
    public static TransactionReport? FindFormer(WriteAnswer stored) =>
        stored.Body.Span.EndsWith("\"resultsLost\":true}"u8)
            ? JsonSerializer.Deserialize(stored.Body.Span, RecordJson.ForHttp.TransactionReport)
            : null;
}
