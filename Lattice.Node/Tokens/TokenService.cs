using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Grains.Access;
using Lattice.Node.Hosting;
using Lattice.Node.Operations;
using Lattice.Node.Peers;
using Lattice.Node.Routing;

namespace Lattice.Node.Tokens;

/// <summary>Lists and changes the replicated tokens of the cluster.</summary>
internal sealed class TokenService(
    ReplicaHost host,
    SystemRecordStore records,
    INodeCredentials credentials,
    TokenCollector collector,
    ClusterObserver observer,
    PeerDirectory peers,
    AuditTrail audit,
    TimeProvider time
)
{
    // Below this level the cluster may contain nodes of 0.1.0, which support only tokens files. Level 0 is a new cluster.
    private const int FirstLevel = 2;

    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan AppliedTimeout = TimeSpan.FromSeconds(2);

    public async Task<TokenReply> ListAsync() => GetUnsupportedReply() ?? new TokenReply { Tokens = await collector.AskAsync() };

    public async Task<TokenReply> CreateAsync(TokenRecord token, string who)
    {
        if (GetUnsupportedReply() is { } obstacle)
        {
            return obstacle;
        }

        if (
            !TokenRecord.IsName(token.Name)
            || !TokenRecord.IsHash(token.Hash)
            || !Enum.IsDefined(token.Role)
            || token.Role == LatticeRole.None
        )
        {
            return Refused(
                $"'{token.Name}' is not a valid token: its name has 1 to 64 letters, digits, '-', '_' and '.', "
                    + "its role is read, write or admin, and its hash has 64 hexadecimal digits. Nothing was changed."
            );
        }

        token = token with { RevokedAt = null };
        DateTimeOffset now = time.GetUtcNow();
        string taken =
            $"There is a token '{token.Name}' already. Choose another name, "
            + $"or revoke it first with 'lattice token revoke {token.Name}'. Nothing was changed.";
        if ((await collector.AskAsync()).Any(t => IsOther(t.Token)))
        {
            return Refused(taken);
        }

        string? refusal = null;
        TokenReply reply = await ChangeAsync($"token create {token.Name} --role {token.Role.ToString().ToLowerInvariant()}", who, known =>
        {
            refusal = null;
            if (known.Created.Any(t => t.Hash == token.Hash))
            {
                return known;
            }

            refusal = known.Created.Any(IsOther) ? taken : null;
            return refusal is null ? known.With(token, now) : known;
        });
        return refusal is null ? reply : Refused(refusal);

        bool IsOther(TokenRecord present) => present.Name == token.Name && present.Hash != token.Hash && present.RefusalAt(now) is null;
    }

    public async Task<TokenReply> RevokeAsync(string name, string who)
    {
        if (GetUnsupportedReply() is { } obstacle)
        {
            return obstacle;
        }

        TokenRecord[] named = [.. (await collector.AskAsync()).Select(t => t.Token).Where(t => t.Name == name)];
        return named.Length == 0
                ? new TokenReply
                {
                    Outcome = TokenOutcome.NotFound,
                    Message = $"No node knows a token '{name}'; 'lattice token list' shows all tokens. Nothing was changed.",
                }
            : named.All(t => t.RevokedAt is not null) ? new TokenReply { Outcome = TokenOutcome.WasRevoked }
            : await ChangeAsync($"token revoke {name}", who, known => known.WithRevoked(named, time.GetUtcNow()));
    }

    /// <summary>Returns why the cluster does not replicate tokens; null if it does.</summary>
    private TokenReply? GetUnsupportedReply() =>
        credentials.Tokens is null
            ? new TokenReply
            {
                Outcome = TokenOutcome.NotSupported,
                Message = "authentication is off on the node that responded ([security] tokens_file is not set)",
            }
        : host.Status().ClusterLevel.Level is > 0 and < FirstLevel
            ? new TokenReply
            {
                Outcome = TokenOutcome.NotSupported,
                Message =
                    "the cluster's upgrade is not finalized ('lattice admin finalize-upgrade'), "
                    + "and the earlier version supports only tokens files",
            }
        : null;

    /// <summary>Changes the cluster's record of tokens.</summary>
    /// <param name="what">Description of the change for the audit trail.</param>
    /// <param name="who">Caller, for the audit trail.</param>
    /// <param name="change">Computes the new tokens. Returns the same object if nothing changes, and null if the record is full.</param>
    private async Task<TokenReply> ChangeAsync(string what, string who, Func<ClusterTokens, ClusterTokens?> change)
    {
        bool isFull = false;
        bool isChanged = false;
        string? failure = await records.ChangeAsync(
            SystemValue.TokensKey,
            host.Tokens,
            value =>
            {
                ClusterTokens known = ClusterTokens.Decode(value);
                ClusterTokens? changed = change(known);
                isFull = changed is null;
                isChanged |= changed is not null && !ReferenceEquals(changed, known);
                return changed is null || ReferenceEquals(changed, known) ? null : changed.Encode();
            },
            ChangeTimeout
        );
        if (failure is not null)
        {
            return new TokenReply { Outcome = TokenOutcome.Unavailable, Message = failure };
        }

        if (isFull)
        {
            return Refused(
                $"The cluster has reached the limit of {ClusterTokens.MaxEntries} valid and revoked tokens. "
                    + "Revoke unused tokens, and create tokens with --expires. Nothing was changed."
            );
        }

        if (isChanged)
        {
            _ = audit.NoteAsync(new AuditEvent(time.GetUtcNow(), who, what, "done", "", Guid.Empty));
            await WaitUntilAppliedAsync();
        }

        return new TokenReply();
    }

    /// <summary>
    /// Waits until all nodes have applied the change, except those that membership lists as dead, so that the caller can rely on it.
    /// The timeout limits the delay by a stalled node.
    /// </summary>
    private async Task WaitUntilAppliedAsync()
    {
        ulong committed = 0;
        await observer.WaitForAsync(
            snapshot =>
            {
                committed = committed == 0 ? snapshot.System.Replicas.Values.Max(r => (ulong?)r.Commit) ?? 0 : committed;
                return Task.FromResult(
                    committed > 0
                        && snapshot.System.Replicas.Values.All(r => r.Applied >= committed)
                        && peers.Known.All(peer => snapshot.System.Replicas.ContainsKey(peer.Node))
                );
            },
            AppliedTimeout,
            CancellationToken.None
        );
    }

    private static TokenReply Refused(string message) => new() { Outcome = TokenOutcome.Refused, Message = message };
}
