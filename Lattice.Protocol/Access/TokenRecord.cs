using System.Text.RegularExpressions;

namespace Lattice.Grains.Access;

/// <summary>An access token without its secret.</summary>
/// <param name="Name">Name for logs and the audit trail.</param>
/// <param name="Role">Role of the caller that presents the token.</param>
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

    /// <summary>Combines two entries of the same token so that the more restrictive value of each field applies.</summary>
    internal TokenRecord RestrictedBy(TokenRecord other) =>
        this with
        {
            Role = other.Role < Role ? other.Role : Role,
            ExpiresAt = ExpiresAt is null || other.ExpiresAt < ExpiresAt ? other.ExpiresAt : ExpiresAt,
            RevokedAt = RevokedAt ?? other.RevokedAt,
        };

    [GeneratedRegex(@"\A[A-Za-z0-9._-]{1,64}\z", RegexOptions.None, 1000)]
    private static partial Regex NameForm();
}
