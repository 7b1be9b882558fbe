using Lattice.Grains.Access;

namespace Lattice.Cli.Commands;

/// <summary>JSON output of <c>lattice token list</c>, documented in <c>docs/json-output.md</c>.</summary>
internal sealed record TokensOutput(IReadOnlyList<TokenOutput> Tokens)
{
    public static TokensOutput Of(IEnumerable<ListedToken> tokens, DateTimeOffset now) =>
        new([
            .. tokens.Select(listed =>
            {
                TokenRecord t = listed.Token;
                return new TokenOutput(t.Name, Word(t.Role), State(t, now), t.CreatedAt, t.ExpiresAt, t.RevokedAt)
                {
                    OnlyOnNodes = listed.OnlyOn.Count > 0 ? listed.OnlyOn : null,
                    Grants = t.Grants?.Select(grant => grant.ToString()).ToArray(),
                    QuotaBytes = t.QuotaBytes,
                    QuotaRequests = t.QuotaRequests,
                    Certificate = t.Certificate,
                };
            }),
        ]);

    /// <summary>Removes revoked tokens whose name was reused.</summary>
    public static IReadOnlyList<ListedToken> Latest(IReadOnlyList<ListedToken> tokens) =>
        [
            .. tokens.Where(
                (t, place) => t.Token.RevokedAt is null || !tokens.Skip(place + 1).Any(later => later.Token.Name == t.Token.Name)
            ),
        ];

    /// <summary>The name of a role on the command line.</summary>
    public static string Word(LatticeRole role) => role.ToString().ToLowerInvariant();

    private static string State(TokenRecord token, DateTimeOffset now) =>
        token.RefusalAt(now) switch
        {
            AccessRefusal.TokenRevoked => "revoked",
            AccessRefusal.TokenExpired => "expired",
            _ => "valid",
        };
}

internal sealed record TokenOutput(
    string Name,
    string Role,
    string State,
    DateTimeOffset CreatedAt,
    DateTimeOffset? ExpiresAt,
    DateTimeOffset? RevokedAt
)
{
    /// <summary>The nodes whose tokens files have the token if others do not; null if all nodes have it.</summary>
    public IReadOnlyList<int>? OnlyOnNodes { get; init; }

    public IReadOnlyList<string>? Grants { get; init; }

    public long? QuotaBytes { get; init; }

    public long? QuotaRequests { get; init; }

    public string? Certificate { get; init; }
}
