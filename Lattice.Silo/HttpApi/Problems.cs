using Lattice.Client;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Lattice.Silo.Records;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace Lattice.Silo.HttpApi;

/// <summary>Ends a request of which nothing was done.</summary>
internal sealed class ProblemException(ProblemReport report) : Exception(report.Detail)
{
    public ProblemException(int status, string code, string detail)
        : this(Problems.NotApplied(status, code, detail)) { }

    public ProblemReport Report => report;
}

/// <summary>The errors of the HTTP API. <c>docs/http.md</c> lists their codes.</summary>
internal static class Problems
{
    public const string ContentType = "application/problem+json";
    public const string OverloadedCode = "overloaded";

    private const string Invalid = "invalid-request";
    private const string KeysCount = $"Each {IdempotencyKey.Header} counts too, for an hour.";

    public static ProblemReport NotApplied(int status, string code, string detail) =>
        new(status, ReasonPhrases.GetReasonPhrase(status), code, ProblemReport.NotApplied, detail);

    /// <summary>Returns the problem of a failed request; null if the failure is a defect.</summary>
    public static ProblemReport? Of(Exception failure, bool isWrite) =>
        failure switch
        {
            ProblemException e => e.Report,
            FormatException e => NotApplied(Status400BadRequest, Invalid, e.Message),
            BadHttpRequestException { StatusCode: Status408RequestTimeout } => NotApplied(
                Status408RequestTimeout,
                Invalid,
                "The body has not arrived in time. Send as many bytes as Content-Length says, without a pause of several seconds."
            ),
            BadHttpRequestException e => NotApplied(e.StatusCode, Invalid, e.Message),
            AccessRefusedException e => OfAccess(e.Refusal, e.Message),
            LatticeAccessException e => OfAccess(e.Refusal, e.Message),
            LatticeQuotaException e => OfAccess(e.Quota, e.Message),
            LatticeRequestException e => OfRejection(e),
            LatticeLeaseExpiredException e => NotApplied(Status409Conflict, "lease-ended", e.Message),
            LatticeWatchExpiredException => NotApplied(
                Status410Gone,
                "position-expired",
                "The cluster does not have all changes after this position. Begin a watch without one, and list the records again."
            ),
            LatticeDiskFullException e => NotApplied(Status507InsufficientStorage, "disk-full", e.Message),
            LatticeOverloadedException e => NotApplied(Status503ServiceUnavailable, OverloadedCode, e.Message),
            LatticeException e when e is LatticeUnavailableException || !isWrite => Unavailable(e.Message),
            LatticeException e => MayBeApplied(Status504GatewayTimeout, "timeout", e.Message),
            _ => null,
        };

    public static ProblemReport Unavailable(string detail) => NotApplied(Status503ServiceUnavailable, "unavailable", detail);

    public static ProblemException Overloaded(string detail) => new(Status503ServiceUnavailable, OverloadedCode, detail);

    /// <summary>
    /// A request with an idempotency key may be a repetition, which a proxy makes without its caller's knowledge. If the node could not
    /// read its receipt, "nothing was done" would hold only for this attempt.
    /// </summary>
    public static ProblemReport OfPossibleRepetition(ProblemReport problem) =>
        problem.Outcome == ProblemReport.NotApplied && PrecedesReceipt(problem.Status) ? WithoutReceipt(problem) : problem;

    /// <summary>Returns the problem of a request whose receipt could not be read.</summary>
    public static ProblemReport WithoutReceipt(ProblemReport problem) =>
        problem with
        {
            Outcome = ProblemReport.Unknown,
            Detail =
                problem
                    .Detail.Replace("nothing was done", "this attempt did nothing", StringComparison.Ordinal)
                    .Replace("Nothing was done", "This attempt did nothing", StringComparison.Ordinal)
                + $" An earlier one with the same {IdempotencyKey.Header} may have been applied. Repeat it only with that key.",
        };

    public static ProblemReport OfDefect() =>
        MayBeApplied(Status500InternalServerError, "defect", "The request failed on the node, whose log has the reason.");

    /// <summary>Whether a request can get this status before its receipt is read, although an earlier attempt has not got it.</summary>
    private static bool PrecedesReceipt(int status) =>
        status
            is Status401Unauthorized
                or Status403Forbidden
                or Status408RequestTimeout
                or Status429TooManyRequests
                or Status503ServiceUnavailable;

    private static ProblemReport MayBeApplied(int status, string code, string detail) =>
        NotApplied(status, code, detail) with
        {
            Outcome = ProblemReport.Unknown,
        };

    private static ProblemReport OfAccess(AccessRefusal? refusal, string detail) =>
        refusal switch
        {
            AccessRefusal.TokenMissing => NotApplied(
                Status401Unauthorized,
                "unauthenticated",
                "The cluster requires a token. Send it as 'Authorization: Bearer TOKEN'. "
                    + "An operator creates one with 'lattice token create'."
            ),
            AccessRefusal.RoleTooLow or AccessRefusal.OutsideGrant => NotApplied(Status403Forbidden, "forbidden", detail),
            AccessRefusal.RequestQuota => NotApplied(Status429TooManyRequests, "request-quota", detail),
            AccessRefusal.BytesQuota => NotApplied(Status507InsufficientStorage, "bytes-quota", $"{detail} {KeysCount}"),
            _ => NotApplied(Status401Unauthorized, "unauthenticated", detail),
        };

    private static ProblemReport OfRejection(LatticeRequestException rejection) =>
        rejection.Reason switch
        {
            RefusalReason.ValueTooLarge or RefusalReason.TransactionTooLarge => NotApplied(
                Status413PayloadTooLarge,
                "too-large",
                rejection.Message
            ),
            RefusalReason.NotACounter => NotApplied(Status409Conflict, "not-a-counter", rejection.Message),
            RefusalReason.IndexedState => NotApplied(Status409Conflict, "indexed-state", rejection.Message),
            _ => NotApplied(Status400BadRequest, Invalid, rejection.Message),
        };
}
