using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Grains.Access;
using Lattice.Node.Hosting;
using Lattice.Node.Operations;
using Lattice.Node.Peers;
using Lattice.Node.Routing;
using Lattice.Node.Withdrawals;
using Lattice.Protocol.Requests;

namespace Lattice.Node.Tokens;

/// <summary>Lists and changes the replicated tokens of the cluster.</summary>
internal sealed class TokenService(
    ReplicaHost host,
    SystemRecordStore records,
    INodeCredentials credentials,
    TokenCollector collector,
    ClusterObserver observer,
    PeerDirectory peers,
    MemberDirectory members,
    AuditTrail audit,
    NodeWithdrawals withdrawals,
    WithdrawalExchange exchange,
    WithdrawalRecorder recorder,
    TimeProvider time
)
{
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan AppliedTimeout = TimeSpan.FromSeconds(2);

    public async Task<TokenReply> ListAsync() => GetUnsupportedReply() ?? new TokenReply { Tokens = await collector.AskAsync() };

    public async Task<TokenReply> CreateAsync(TokenRecord token, string who)
    {
        if (GetUnsupportedReply() is { } obstacle)
        {
            return obstacle;
        }

        token = token with { RevokedAt = null };
        DateTimeOffset now = time.GetUtcNow();
        if (TokenRules.Check(token, await ListAllAsync(), now) is { } problem)
        {
            return Refused(problem);
        }

        string? refusal = null;
        TokenReply reply = await ChangeAsync($"token create {token.Name} {token.DescribeOptions()}", who, known =>
        {
            refusal = TokenRules.Check(token, known.Created, now);
            return refusal is not null || known.Created.Any(t => t.Hash == token.Hash) ? known : known.With(token, now);
        });
        return refusal is null ? reply : Refused(refusal);
    }

    public async Task<TokenReply> UpdateAsync(TokenChange change, string who)
    {
        if (GetUnsupportedReply() is { } obstacle)
        {
            return obstacle;
        }

        DateTimeOffset now = time.GetUtcNow();
        TokenRecord[] all = await ListAllAsync();
        if (all.LastOrDefault(t => t.Name == change.Name && t.RefusalAt(now) is null) is not { } listed)
        {
            return NotFound($"valid token '{change.Name}'");
        }

        (TokenRecord changed, string? refusal) = TokenRules.Apply(change, listed, all, now);
        if (refusal is not null)
        {
            return Refused(refusal);
        }

        TokenReply reply = await ChangeAsync($"token update {change.Name}: {changed.DescribeOptions()}", who, known =>
        {
            if (known.Created.FirstOrDefault(t => t.Hash == listed.Hash && t.RevokedAt is null) is not { } stored)
            {
                refusal =
                    $"The cluster does not store the token '{change.Name}': it is in a tokens file. Change it with --tokens-file FILE, "
                    + "and copy the file to all hosts. Nothing was changed.";
                return known;
            }

            // An earlier attempt may have removed a grant already.
            changed = change.ApplyTo(stored);
            refusal = TokenRules.Check(changed, known.Created, now);
            return refusal is not null || changed.DescribeOptions() == stored.DescribeOptions() ? known : known.WithChanged(change);
        });
        return refusal is null ? reply with { Tokens = new[] { new ListedToken(changed, []) } } : Refused(refusal);
    }

    public async Task<TokenReply> RotateAsync(TokenRotation rotation, string who)
    {
        DateTimeOffset now = time.GetUtcNow();
        TokenRecord[] all = await ListAllAsync();
        TokenRecord? former = rotation.FindFormer(all);
        if (GetUnsupportedReply() is { } obstacle)
        {
            return obstacle;
        }

        if (former is null)
        {
            return NotFound($"token '{rotation.Name}' that is not revoked");
        }

        TokenRecord successor = rotation.CreateSuccessor(withdrawals.Current.WithOwnLifetime(former), now);
        TokenRecord[] retired = [.. rotation.Retire(all, now)];
        string? refusal = TokenRules.CheckSuccessor(successor, all, now);
        if (refusal is not null)
        {
            return Refused(refusal);
        }

        withdrawals.Learn(WithdrawalList.None.With([withdrawals.Current.Link(successor, former)]));
        TokenReply reply = await ChangeAsync($"token rotate {rotation.Name}", who, known =>
        {
            if (known.Created.Any(token => token.Hash == successor.Hash))
            {
                // An earlier attempt has succeeded.
                return known;
            }

            refusal = IsChangedSince(former, known) ? $"The token '{former.Name}' was changed just now. Repeat the command." : null;
            return refusal is null ? known.WithRotated(successor, retired, now) : known;
        });
        return refusal is null
            ? reply with
            {
                Tokens = retired.Prepend(successor).Select(t => new ListedToken(t, [])).ToArray(),
            }
            : Refused(refusal);
    }

    public async Task<TokenReply> RevokeAsync(string name, string who)
    {
        if (GetUnsupportedReply() is { } obstacle)
        {
            return obstacle;
        }

        // The nodes that answer in time may all lag behind the record.
        TokenRecord[] listed = await ListAllAsync();
        if (await records.ReadAsync(SystemValue.TokensKey, ChangeTimeout) is not { } record)
        {
            return new TokenReply { Outcome = TokenOutcome.Unavailable, Message = SystemRecordStore.Unavailable };
        }

        TokenRecord[] named =
        [
            .. listed
                .Concat(ClusterTokens.Decode(record.Value).All)
                .Where(token => token.Name == name)
                .GroupBy(token => token.Hash, (_, same) => same.Aggregate((one, other) => one.RestrictedBy(other))),
        ];
        return named.Length == 0 ? NotFound($"token '{name}'")
            : named.All(t => t.RevokedAt is not null) ? new TokenReply { Outcome = TokenOutcome.WasRevoked }
            : await ChangeAsync($"token revoke {name}", who, known => known.WithRevoked(named, time.GetUtcNow()));
    }

    /// <summary>A new secret must not bring back what a concurrent command has revoked or removed.</summary>
    private static bool IsChangedSince(TokenRecord listed, ClusterTokens known) =>
        known.All.Any(stored =>
            stored.Hash == listed.Hash && (stored.RevokedAt is not null || stored.DescribeOptions() != listed.DescribeOptions())
        );

    private async Task<TokenRecord[]> ListAllAsync() => [.. (await collector.AskAsync()).Select(listed => listed.Token)];

    /// <summary>Returns why the cluster has no tokens; null if it has.</summary>
    private TokenReply? GetUnsupportedReply() =>
        credentials.Tokens is null
            ? new TokenReply
            {
                Outcome = TokenOutcome.NotSupported,
                Message = "authentication is off on the node that responded ([security] tokens_file is not set)",
            }
            : null;

    /// <summary>Changes the cluster's record of tokens.</summary>
    /// <param name="what">Description of the change for the audit trail.</param>
    /// <param name="who">Caller, for the audit trail.</param>
    /// <param name="change">Computes the new tokens. Returns the same object if nothing changes, and null if the record is full.</param>
    private async Task<TokenReply> ChangeAsync(string what, string who, Func<ClusterTokens, ClusterTokens?> change)
    {
        await recorder.RecordAsync();
        bool isFull = false;
        bool isChanged = false;
        string? failure = await records.ChangeAsync(
            SystemValue.TokensKey,
            host.Tokens,
            record =>
            {
                ClusterTokens known = ClusterTokens.Decode(record.Value);
                ClusterTokens? changed = change(known);
                isFull = changed is null;
                isChanged |= changed is not null && !ReferenceEquals(changed, known);
                return changed is null || ReferenceEquals(changed, known)
                    ? null
                    : new TokenLineage(known, record.Revision).EncodeNext(changed);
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
                $"The cluster has reached the limit of {ClusterTokens.MaxEntries} valid and revoked tokens, or of "
                    + $"{ClusterTokens.MaxBytesWithGrants >> 10} KiB with their grants. Revoke unused tokens, and create tokens with "
                    + "--expires. Nothing was changed."
            );
        }

        if (isChanged)
        {
            _ = audit.NoteAsync(new AuditEvent(time.GetUtcNow(), who, what, "done", "", Guid.Empty));
        }

        int[] unconfirmed = await WaitUntilAppliedAsync();
        await exchange.SaveEverywhereAsync();
        return new TokenReply { UnconfirmedNodes = unconfirmed };
    }

    /// <summary>
    /// Waits until all nodes have applied the change, except those that membership lists as dead, so that the caller can rely on it.
    /// The timeout limits the delay by a stalled node.
    /// </summary>
    /// <returns>The members that have not confirmed it.</returns>
    private async Task<int[]> WaitUntilAppliedAsync()
    {
        // Only a leader is sure to know that the change is committed.
        ulong? committed = null;
        int[] confirmed = [];
        await observer.WaitUntilAsync(HaveAllApplied, AppliedTimeout, CancellationToken.None);
        return members.Members().Except(confirmed).Order().ToArray();

        bool HaveAllApplied(ClusterSnapshot snapshot)
        {
            committed ??= snapshot.System.Replicas.GetValueOrDefault(snapshot.System.Leader)?.Commit;
            confirmed = [.. snapshot.System.Replicas.Where(replica => replica.Value.Applied >= committed).Select(replica => replica.Key)];
            return peers.Known.All(peer => confirmed.Contains(peer.Node));
        }
    }

    private static TokenReply NotFound(string what) =>
        new()
        {
            Outcome = TokenOutcome.NotFound,
            Message = $"No node knows a {what}; 'lattice token list' shows all tokens. Nothing was changed.",
        };

    private static TokenReply Refused(string message) => new() { Outcome = TokenOutcome.Refused, Message = message };
}
