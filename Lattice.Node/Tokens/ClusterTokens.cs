using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Core.Catalog;
using Lattice.Grains.Access;

namespace Lattice.Node.Tokens;

/// <summary>Access tokens of the cluster, stored as one record of the system group. Immutable.</summary>
internal sealed record ClusterTokens
{
    /// <summary>Maximum number of entries. Even with the largest tokens, the record stays below the 1 MiB limit of a value.</summary>
    public const int MaxEntries = 3000;

    /// <summary>Size up to which a record with grants may grow. The rest is left for revocations.</summary>
    public const int MaxBytesWithGrants = 700 << 10;

    // The first format has no grants or quotas. It is only read.
    private const int FirstFormat = 1;
    private const int ExtendedFormat = 2;

    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    public static ClusterTokens None { get; } = new();

    /// <summary>Format version of the record.</summary>
    public int Version { get; init; } = FirstFormat;

    /// <summary>Tokens created in the cluster.</summary>
    public IReadOnlyList<TokenRecord> Created { get; init; } = [];

    /// <summary>
    /// Tokens from tokens files that are revoked or rotated. An old copy of a file may list them as valid, so revoked ones are kept until
    /// they expire. Rotated ones stay, because only their entry here has the time at which they end.
    /// </summary>
    public IReadOnlyList<TokenRecord> RevokedOfFiles { get; init; } = [];

    /// <summary>See <see cref="TokenLineage"/>; null if version 0.6.0 or an earlier one wrote the record.</summary>
    public IReadOnlyList<ulong>? Lineage { get; init; }

    [JsonIgnore]
    public IEnumerable<TokenRecord> All => Created.Concat(RevokedOfFiles);

    /// <summary>Decodes the value of the record; an empty value contains no tokens.</summary>
    /// <exception cref="CatalogFormatException">A newer version wrote it.</exception>
    public static ClusterTokens Decode(ReadOnlyMemory<byte> value)
    {
        if (value.IsEmpty)
        {
            return None;
        }

        try
        {
            if (JsonSerializer.Deserialize<ClusterTokens>(value.Span, Options) is { Version: FirstFormat or ExtendedFormat } read)
            {
                return read;
            }
        }
        catch (JsonException e)
        {
            throw Unreadable(e);
        }

        throw Unreadable(inner: null);
    }

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this with { Version = ExtendedFormat }, Options);

    /// <summary>Changes all secrets of a token that are not revoked.</summary>
    /// <returns>The new tokens; null if the record is full.</returns>
    public ClusterTokens? WithChanged(TokenChange change)
    {
        ClusterTokens changed = this with { Created = [.. Created.Select(Apply)], RevokedOfFiles = [.. RevokedOfFiles.Select(Apply)] };
        return changed.UnlessTooLarge(this);

        TokenRecord Apply(TokenRecord token) => token.Name == change.Name && token.RevokedAt is null ? change.ApplyTo(token) : token;
    }

    /// <summary>Adds the new secret of a token, and sets the end of its former ones, which may be in tokens files.</summary>
    /// <returns>The new tokens; null if the record is full.</returns>
    public ClusterTokens? WithRotated(TokenRecord successor, IEnumerable<TokenRecord> retired, DateTimeOffset now) =>
        With(successor, now)?.WithRestricted([.. retired], now);

    /// <summary>
    /// Adds a token. Revoked and expired tokens of the same name are removed. If the record is full, so are the oldest ones of
    /// any name.
    /// </summary>
    /// <returns>The new tokens; null if the record is full of valid ones.</returns>
    public ClusterTokens? With(TokenRecord token, DateTimeOffset now)
    {
        List<TokenRecord> created = [.. Created.Where(t => t.Name != token.Name || t.RefusalAt(now) is null)];
        List<TokenRecord> revoked = [.. NeededOfFiles(now)];
        while (created.Count + revoked.Count >= MaxEntries)
        {
            int ended = created.FindIndex(t => t.RefusalAt(now) is not null);
            if (ended < 0)
            {
                return null;
            }

            created.RemoveAt(ended);
        }

        return (this with { Created = [.. created, token], RevokedOfFiles = revoked }).UnlessTooLarge(this);
    }

    /// <summary>Revokes tokens that were created in the cluster or are listed in a file.</summary>
    /// <returns>The new tokens; the same object if all were revoked already; null if the record is full.</returns>
    public ClusterTokens? WithRevoked(IEnumerable<TokenRecord> tokens, DateTimeOffset now)
    {
        Dictionary<string, TokenRecord> left = tokens.ToDictionary(t => t.Hash, StringComparer.Ordinal);
        foreach (TokenRecord known in All.Where(t => t.RevokedAt is not null))
        {
            left.Remove(known.Hash);
        }

        if (left.Count == 0)
        {
            return this;
        }

        List<TokenRecord> created =
        [
            .. Created.Select(t => left.Remove(t.Hash, out TokenRecord? given) ? Revoked(t, given.RevokedAt ?? now) : t),
        ];
        List<TokenRecord> revoked = [.. NeededOfFiles(now), .. left.Values.Select(t => Revoked(t, t.RevokedAt ?? now))];
        int surplus = created.Count + revoked.Count - MaxEntries;
        if (surplus > 0)
        {
            // No file lists these tokens. Without an entry they are rejected as unknown.
            HashSet<TokenRecord> dropped = [.. created.Where(t => t.RefusalAt(now) is not null).Take(surplus)];
            created.RemoveAll(dropped.Contains);
        }

        return created.Count + revoked.Count > MaxEntries ? null : this with { Created = created, RevokedOfFiles = revoked };
    }

    /// <summary>Takes over the revocations, ends and lower rights of tokens, which may be in tokens files.</summary>
    /// <returns>The new tokens; null if the record is full.</returns>
    public ClusterTokens? WithRestricted(IReadOnlyList<TokenRecord> tokens, DateTimeOffset now)
    {
        List<TokenRecord> created = [.. Created];
        List<TokenRecord> ofFiles = [.. RevokedOfFiles];
        foreach (TokenRecord token in tokens.Where(t => t.RevokedAt is null))
        {
            if (!TryRestrict(created, token) && !TryRestrict(ofFiles, token))
            {
                ofFiles.Add(token);
            }
        }

        ClusterTokens restricted = this with { Created = created, RevokedOfFiles = ofFiles };
        return created.Count + ofFiles.Count > MaxEntries
            ? null
            : restricted.UnlessTooLarge(this)?.WithRevoked(tokens.Where(t => t.RevokedAt is not null), now);
    }

    /// <summary>Returns the tokens that a file revokes and the cluster does not, and the secrets that it has rotated them to.</summary>
    public IReadOnlyList<TokenRecord> FindRevokedOnlyIn(IEnumerable<TokenRecord> file)
    {
        HashSet<string> revoked = [.. All.Where(t => t.RevokedAt is not null).Select(t => t.Hash)];
        TokenRecord[] ofFile = [.. file.Where(t => t.RevokedAt is not null && !revoked.Contains(t.Hash))];
        HashSet<string> rotated = [.. ofFile.IntersectBy(RevokedOfFiles.Select(t => t.Hash), t => t.Hash).Select(t => t.Name)];
        IEnumerable<TokenRecord> successors = Created.Where(t => t.RevokedAt is null && rotated.Contains(t.Name));
        return [.. ofFile.UnionBy(successors, t => t.Hash)];
    }

    /// <summary>Without grants and quotas, a revocation fits into the record.</summary>
    private static TokenRecord Revoked(TokenRecord token, DateTimeOffset at) =>
        new(token.Name, token.Role, token.Hash, token.CreatedAt, token.ExpiresAt, at);

    private static bool TryRestrict(List<TokenRecord> tokens, TokenRecord restricted)
    {
        int place = tokens.FindIndex(token => token.Hash == restricted.Hash);
        if (place >= 0)
        {
            tokens[place] = tokens[place].RestrictedBy(restricted);
        }

        return place >= 0;
    }

    private IEnumerable<TokenRecord> NeededOfFiles(DateTimeOffset now) =>
        RevokedOfFiles.Where(token => token.RevokedAt is null || !(token.ExpiresAt <= now));

    private ClusterTokens? UnlessTooLarge(ClusterTokens former) =>
        All.Any(t => t.IsExtended) && Encode().Length > Math.Max(MaxBytesWithGrants, former.Encode().Length) ? null : this;

    private static CatalogFormatException Unreadable(JsonException? inner) =>
        new(
            $"The record '{SystemValue.TokensKey}' of the system group cannot be read by this version"
                + $"{(inner is null ? "" : $" ({inner.Message})")}. Start this node with the version that the rest of the cluster runs.",
            inner
        );
}
