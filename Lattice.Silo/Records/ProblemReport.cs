namespace Lattice.Silo.Records;

/// <summary>An error of the HTTP API, in the form of RFC 9457. Documented in <c>docs/http.md</c>.</summary>
/// <param name="Status">The status code of the response.</param>
/// <param name="Title">The phrase of that status code.</param>
/// <param name="Code">Names the kind of error for programs.</param>
/// <param name="Outcome"><see cref="NotApplied"/> or <see cref="Unknown"/>.</param>
/// <param name="Detail">Says what has happened, and what to do.</param>
internal sealed record ProblemReport(int Status, string Title, string Code, string Outcome, string Detail)
{
    public const string NotApplied = "not-applied";
    public const string Unknown = "unknown";
    public const string Applied = "applied";

    /// <summary>Of a transaction whose answer is lost: whether its conditions held.</summary>
    public bool? Succeeded { get; init; }

    /// <summary>Of an applied write whose answer is lost: its revision.</summary>
    public ulong? Revision { get; init; }
}
