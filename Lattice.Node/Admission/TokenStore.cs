using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Threading;
using Lattice.Grains.Access;
using Lattice.Node.Tokens;
using Lattice.Node.Withdrawals;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Admission;

/// <summary>
/// Tokens from the system group and from the node's tokens file. If both contain a token, the restrictions of both apply, and so do the
/// node's withdrawals. Changes of the file take effect within a second, changes in the cluster as soon as this node applies them. If the
/// file becomes unreadable, its previous tokens stay valid.
/// </summary>
public sealed partial class TokenStore
{
    private readonly ITokenFile _file;
    private readonly Func<SystemValue> _replicated;
    private readonly Func<WithdrawalList> _withdrawn;
    private readonly ILogger<TokenStore> _logger;
    private readonly Lock _renewal = new();
    private Dictionary<string, TokenRecord> _ofFile;
    private ClusterTokens _ofCluster = ClusterTokens.None;
    private volatile Reading _known;
    private volatile string? _fileProblem;

    /// <summary>Snapshot of all sources.</summary>
    /// <param name="Cluster">Token record of the system group.</param>
    /// <param name="Withdrawn">Withdrawals that the node knows.</param>
    /// <param name="ByHash">All tokens by hash.</param>
    /// <param name="Seen">Cache of valid lookups by the token's plain text. Bounded by the number of tokens.</param>
    private sealed record Reading(
        SystemValue Cluster,
        WithdrawalList Withdrawn,
        Dictionary<string, TokenRecord> ByHash,
        ConcurrentDictionary<string, TokenRecord> Seen
    )
    {
        /// <summary>Tokens by the name of their certificate. The newest one that is not revoked has it.</summary>
        public Dictionary<string, TokenRecord> ByCertificate { get; } =
            ByHash
                .Values.Where(token => token is { Certificate: not null, RevokedAt: null })
                .GroupBy(token => token.Certificate!, StringComparer.Ordinal)
                .ToDictionary(same => same.Key, same => same.MaxBy(token => token.CreatedAt)!, StringComparer.Ordinal);

        /// <summary>Null until it is first needed.</summary>
        public string? Fingerprint { get; set; }
    }

    /// <summary>Reads the tokens file.</summary>
    /// <param name="file">Tokens file of the node.</param>
    /// <param name="logger">Log.</param>
    /// <param name="replicated">Returns the system group's token record as applied on this node, as the same object until it
    /// changes; null: there is none. Not called before the first use of a token.</param>
    /// <param name="withdrawn">Returns the node's withdrawals, in the same way.</param>
    /// <exception cref="TokenFileException">The file is unreadable or invalid.</exception>
    internal TokenStore(
        ITokenFile file,
        ILogger<TokenStore> logger,
        Func<SystemValue>? replicated = null,
        Func<WithdrawalList>? withdrawn = null
    )
    {
        (_file, _logger, _replicated) = (file, logger, replicated ?? (static () => SystemValue.None));
        _withdrawn = withdrawn ?? (static () => WithdrawalList.None);

        // The first call only notes the present content.
        file.HasChanged();
        _ofFile = ReadFile();
        _known = Join(SystemValue.None, WithdrawalList.None);
    }

    /// <summary>All tokens, as the same object until they change. Any thread.</summary>
    public IReadOnlyCollection<TokenRecord> Current => Latest().ByHash.Values;

    /// <summary>
    /// Tokens that are revoked in the file but not in the cluster, and the secrets that the cluster has rotated them to. Any thread.
    /// </summary>
    internal IReadOnlyList<TokenRecord> RevokedInFileOnly
    {
        get
        {
            Latest();
            lock (_renewal)
            {
                return _ofCluster.FindRevokedOnlyIn(_ofFile.Values);
            }
        }
    }

    /// <summary>
    /// Returns the names of administrators with a secret that the cluster ends earlier than the file does. Any thread.
    /// </summary>
    public IReadOnlyList<string> FindOutdatedAdministrators(DateTimeOffset now)
    {
        Latest();
        lock (_renewal)
        {
            return [.. _ofFile.Values.Where(IsOutdated).Select(token => token.Name).Distinct()];
        }

        bool IsOutdated(TokenRecord ofFile)
        {
            TokenRecord joined = _known.ByHash[ofFile.Hash];
            bool endsEarlier = joined.RevokedAt is not null || joined.ExpiresAt != ofFile.ExpiresAt;
            return ofFile.Role == LatticeRole.Admin && ofFile.RefusalAt(now) is null && endsEarlier;
        }
    }

    /// <summary>Returns why the changed tokens file is not used; null if it is. Any thread.</summary>
    public string? CheckFile()
    {
        Latest();
        return _fileProblem;
    }

    /// <summary>Returns the record of a token; null: the token is unknown. Any thread.</summary>
    public TokenRecord? Find(string token)
    {
        Reading now = Latest();
        if (now.Seen.TryGetValue(token, out TokenRecord? seen))
        {
            return seen;
        }

        if (now.ByHash.TryGetValue(AccessToken.HashOf(token), out TokenRecord? found))
        {
            now.Seen.TryAdd(token, found);
        }

        return found;
    }

    /// <summary>Returns the token for which a certificate stands; null: there is none. Any thread.</summary>
    internal TokenRecord? FindByCertificate(string name) => Latest().ByCertificate.GetValueOrDefault(name);

    /// <summary>Returns a text that is equal on the nodes of a cluster that accept the same tokens. Any thread.</summary>
    public string FingerprintIn(string cluster)
    {
        Reading now = Latest();
        return now.Fingerprint ??= FingerprintOf(now.ByHash.Values, cluster);
    }

    /// <summary>
    /// Returns a hash of all valid tokens. Revoked ones are excluded, because some nodes may have removed them already. The
    /// cluster's name is the salt.
    /// </summary>
    private static string FingerprintOf(IEnumerable<TokenRecord> tokens, string cluster)
    {
        IEnumerable<string> valid = tokens
            .Where(t => t.RevokedAt is null)
            .Select(t => $"{t.Hash} {t.Role} {t.ExpiresAt?.UtcTicks}{(t.IsExtended ? t.DescribeOptions() : "")}");
        byte[] content = Encoding.UTF8.GetBytes(string.Join('\n', valid.Order(StringComparer.Ordinal)));
        return Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(cluster), content).AsSpan(0, 8));
    }

    private Reading Latest()
    {
        // A thread of the replicas must not wait for a disk. The periodic check of the file notices the change then.
        bool isFileChanged = !SocketPoller.IsServing && _file.HasChanged();
        Reading known = _known;
        bool isCurrent = !isFileChanged && ReferenceEquals(_replicated(), known.Cluster) && _withdrawn() == known.Withdrawn;
        return isCurrent ? known : Renew(isFileChanged);
    }

    private Reading Renew(bool isFileChanged)
    {
        lock (_renewal)
        {
            if (isFileChanged)
            {
                ReadFileAgain();
            }

            // Read inside the lock, so that the last thread to merge has the latest version of all sources.
            SystemValue cluster = _replicated();
            if (!ReferenceEquals(cluster, _known.Cluster))
            {
                ReadCluster(cluster);
            }

            return _known = Join(cluster, _withdrawn());
        }
    }

    private void ReadFileAgain()
    {
        try
        {
            _ofFile = _file.Exists
                ? ReadFile()
                : throw new TokenFileException(
                    $"The tokens file {_file.Path} was deleted. Restore it. To lock out the user of a token, use 'lattice "
                        + "token revoke NAME'."
                );
            _fileProblem = null;
            LogRead(_file.Path, _ofFile.Count);
        }
        catch (TokenFileException e)
        {
            _fileProblem = e.Message;

            // Logged once for each change.
            LogNotRead(e.Message);
        }
    }

    private void ReadCluster(SystemValue cluster)
    {
        try
        {
            _ofCluster = ClusterTokens.Decode(cluster.Value);
        }
        catch (CatalogFormatException e)
        {
            LogNotRead(e.Message);
        }
    }

    private Reading Join(SystemValue cluster, WithdrawalList withdrawn)
    {
        var byHash = new Dictionary<string, TokenRecord>(_ofFile, StringComparer.Ordinal);
        foreach (TokenRecord token in _ofCluster.All)
        {
            byHash[token.Hash] = byHash.TryGetValue(token.Hash, out TokenRecord? other) ? other.RestrictedBy(token) : token;
        }

        var lineage = new TokenLineage(_ofCluster, cluster.Revision);
        byHash = byHash.Values.ToDictionary(t => t.Hash, t => withdrawn.Restrict(t, lineage), StringComparer.Ordinal);
        return new Reading(cluster, withdrawn, byHash, new ConcurrentDictionary<string, TokenRecord>(StringComparer.Ordinal));
    }

    private Dictionary<string, TokenRecord> ReadFile()
    {
        var byHash = new Dictionary<string, TokenRecord>(StringComparer.Ordinal);
        foreach (TokenRecord token in _file.Read())
        {
            if (byHash.TryGetValue(token.Hash, out TokenRecord? other))
            {
                LogListedTwice(_file.Path, other.Name, token.Name);
            }

            byHash[token.Hash] = other is null ? token : other.RestrictedBy(token);
        }

        return byHash;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The tokens file {Path} lists one token twice, as '{First}' and as '{Second}'. "
            + "Revocation, earliest expiry and lowest permissions of both apply. Remove one of the two entries"
    )]
    private partial void LogListedTwice(string path, string first, string second);

    [LoggerMessage(Level = LogLevel.Information, Message = "The tokens file {Path} has changed and was read again: {Count} tokens")]
    private partial void LogRead(string path, int count);

    [LoggerMessage(Level = LogLevel.Error, Message = "The previous tokens stay valid. {Problem}")]
    private partial void LogNotRead(string problem);
}
