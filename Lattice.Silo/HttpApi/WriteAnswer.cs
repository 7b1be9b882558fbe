using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lattice.Grains.Requests;
using Lattice.Silo.Records;
using Microsoft.AspNetCore.Http;

namespace Lattice.Silo.HttpApi;

/// <summary>The response to a write that the cluster has decided. A repetition with the same idempotency key gets it again.</summary>
/// <param name="Status">Its status.</param>
/// <param name="Revision">For the ETag; 0: none.</param>
/// <param name="Body">Its JSON.</param>
internal sealed record WriteAnswer(int Status, ulong Revision, ReadOnlyMemory<byte> Body)
{
    /// <summary>The branch of a transaction whose results it has.</summary>
    public TransactionBranch Branch { get; init; }

    /// <summary>Is stored instead if there is no space for this answer.</summary>
    public Func<WriteAnswer>? Shorten { get; init; }

    public static WriteAnswer Of<T>(T report, JsonTypeInfo<T> type, ulong revision = 0) =>
        new(StatusCodes.Status200OK, revision, JsonSerializer.SerializeToUtf8Bytes(report, type));

    public static WriteAnswer OfMismatch(LatticeRecord? present)
    {
        string state = present is null ? "does not exist" : $"has the revision {present.Revision}";
        ProblemReport problem = Problems.NotApplied(
            StatusCodes.Status412PreconditionFailed,
            "condition-failed",
            $"The record {state}. Nothing was done."
        );
        return Of(problem, RecordJson.ForHttp.ProblemReport, present?.Revision ?? 0) with { Status = problem.Status };
    }
}
