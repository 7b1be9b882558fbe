using System.Globalization;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace Lattice.Grains.Access;

/// <summary>An access token without its secret.</summary>
/// <param name="Name">Name for logs and the audit trail.</param>
/// <param name="Role">Role for all keys; <see cref="LatticeRole.None"/> if the token has only grants.</param>
/// <param name="Hash">SHA-256 of the token, in lower-case hexadecimal digits.</param>
/// <param name="CreatedAt">Time of creation.</param>
/// <param name="ExpiresAt">Time of expiry; null if the token never expires.</param>
/// <param name="RevokedAt">
/// Time of revocation; null if the token is not revoked. Revoked tokens are kept so that logs can name them.
/// </param>
[GenerateSerializer, Immutable, Alias("lattice.token-record")]
public sealed partial record TokenRecord(
    [property: Id(0)] string Name,
    [property: Id(1)] LatticeRole Role,
    [property: Id(2)] string Hash,
    [property: Id(3)] DateTimeOffset CreatedAt,
    [property: Id(4)] DateTimeOffset? ExpiresAt,
    [property: Id(5)] DateTimeOffset? RevokedAt
)
{
    internal const int MaxGrants = 64;

    /// <summary>Permissions in addition to the role; null: none.</summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Grant>? Grants { get; init; }

    /// <summary>Limit for the size of all keys and values under the prefixes that the token may write; null: none.</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? QuotaBytes { get; init; }

    /// <summary>Limit for the requests in a second; null: none.</summary>
    [Id(8), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? QuotaRequests { get; init; }

    /// <summary>Common name of the client certificates that stand for the token; null: none.</summary>
    [Id(9), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Certificate { get; init; }

    /// <summary>Whether the token has grants, quotas or a certificate.</summary>
    internal bool IsExtended => Grants is { Count: > 0 } || QuotaBytes is not null || QuotaRequests is not null || Certificate is not null;

    /// <summary>Returns why the token is rejected at the given time; null if it is accepted.</summary>
    public AccessRefusal? RefusalAt(DateTimeOffset now) =>
        this switch
        {
            { RevokedAt: not null } => AccessRefusal.TokenRevoked,
            { ExpiresAt: { } end } when end <= now => AccessRefusal.TokenExpired,
            _ => null,
        };

    /// <summary>Returns whether a text is a valid token name: 1 to 64 letters, digits, '-', '_' and '.'.</summary>
    public static bool IsName(string text) => NameForm().IsMatch(text);

    internal static bool IsHash(string text) => text.Length == 64 && text.All(char.IsAsciiHexDigitLower);

    /// <summary>Returns what is wrong with the permissions and quotas; null if they are valid.</summary>
    internal string? FindProblem() =>
        !Enum.IsDefined(Role) ? "its role is unknown"
        : Grants?.Count > MaxGrants ? $"it has more than {MaxGrants} grants"
        : Grants?.Any(grant => grant is not { IsValid: true }) == true
            ? $"a grant needs the role read or write, and a prefix of 1 to {Grant.MaxPrefixBytes} bytes without control characters"
        : QuotaBytes <= 0 || QuotaRequests <= 0 ? "a quota must be above 0"
        : QuotaBytes is not null && (Role >= LatticeRole.Write || Grants?.Any(grant => grant.Role == LatticeRole.Write) != true)
            ? "a quota of bytes applies to the prefixes that the token may write, so it needs --allow write:PREFIX, and no role above read"
        : Certificate is { } name && (name.Length is 0 or > 64 || name.Any(char.IsControl))
            ? "the common name of a certificate has 1 to 64 characters"
        : null;

    /// <summary>The permissions and quotas as options of <c>lattice token create</c>.</summary>
    internal string DescribeOptions()
    {
        string?[] options =
        [
            Role == LatticeRole.None ? null : $"--role {Role.ToString().ToLowerInvariant()}",
            .. (Grants ?? []).Select(grant => $"--allow {grant}"),
            QuotaBytes is { } bytes ? string.Create(CultureInfo.InvariantCulture, $"--quota-bytes {bytes}") : null,
            QuotaRequests is { } requests ? string.Create(CultureInfo.InvariantCulture, $"--quota-requests {requests}") : null,
            Certificate is null ? null : $"--certificate {Certificate}",
        ];
        return string.Join(' ', options.OfType<string>());
    }

    /// <summary>Combines two entries of the same token so that the more restrictive value of each field applies.</summary>
    internal TokenRecord RestrictedBy(TokenRecord other) =>
        this with
        {
            Role = other.Role < Role ? other.Role : Role,
            ExpiresAt = ExpiresAt is null || other.ExpiresAt < ExpiresAt ? other.ExpiresAt : ExpiresAt,
            RevokedAt = RevokedAt ?? other.RevokedAt,
            Grants = CommonGrants(other) is { Length: > 0 } common ? common : null,
            QuotaBytes = new[] { QuotaBytes, other.QuotaBytes }.Min(),
            QuotaRequests = new[] { QuotaRequests, other.QuotaRequests }.Min(),
            Certificate = Certificate == other.Certificate ? Certificate : null,
        };

    // A role is a grant for the empty prefix.
    private Grant[] CommonGrants(TokenRecord other) =>
        [
            .. (
                from own in (Grants ?? []).Append(new Grant(Role, ""))
                from others in (other.Grants ?? []).Append(new Grant(other.Role, ""))
                let common = own.Intersect(others)
                where common is { IsValid: true }
                orderby common.Prefix == own.Prefix && common.Prefix == others.Prefix descending
                select common
            )
                .GroupBy(grant => grant.Prefix, StringComparer.Ordinal)
                .Select(same => same.MaxBy(grant => grant.Role)!),
        ];

    [GeneratedRegex(@"\A[A-Za-z0-9._-]{1,64}\z", RegexOptions.None, 1000)]
    private static partial Regex NameForm();
}
