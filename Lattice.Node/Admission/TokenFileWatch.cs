using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Threading;
using Lattice.Grains.Access;
using Lattice.Node.Routing;
using Lattice.Node.Tokens;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Admission;

/// <summary>
/// Copies revocations from the node's tokens file to the cluster. Every node then rejects a token that any file revokes, whatever
/// the other files contain. Logs a warning if no token exists at all.
/// </summary>
internal sealed partial class TokenFileWatch(
    ITokenFile file,
    TokenStore tokens,
    SystemRecordStore records,
    ReplicaHost host,
    WithdrawalRecorder recorder,
    BackgroundTimeProvider time,
    ILogger<TokenFileWatch> logger
) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(5);

    private bool _hasLooked;
    private int _withoutRoom;

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Repeat.EveryAsync(Interval, _ => LookAsync(), time, stoppingToken);

    private async Task LookAsync()
    {
        if (host.LeaderOf(0) == 0 || !host.Catalog.IsBootstrapped)
        {
            return;
        }

        if (!_hasLooked && tokens.Current.Count == 0)
        {
            LogNoTokens(file.Path);
        }

        _hasLooked = true;
        IReadOnlyList<TokenRecord> revoked = tokens.RevokedInFileOnly;
        if (revoked.Count > 0 && revoked.Count != _withoutRoom)
        {
            _withoutRoom = await TryRevokeAsync(revoked).ConfigureAwait(false) ? 0 : revoked.Count;
        }
    }

    /// <returns>False: the cluster's list is full. True without a majority, because the next iteration finds the same
    /// tokens.</returns>
    private async Task<bool> TryRevokeAsync(IReadOnlyList<TokenRecord> revoked)
    {
        await recorder.RecordAsync().ConfigureAwait(false);
        bool isFull = false;
        string? failure = await records
            .ChangeAsync(
                SystemValue.TokensKey,
                host.Tokens,
                record =>
                {
                    ClusterTokens known = ClusterTokens.Decode(record.Value);
                    ClusterTokens? changed = known.WithRevoked(revoked, time.GetUtcNow());
                    isFull = changed is null;
                    return changed is null || ReferenceEquals(changed, known)
                        ? null
                        : new TokenLineage(known, record.Revision).EncodeNext(changed);
                },
                ChangeTimeout
            )
            .ConfigureAwait(false);
        if (isFull)
        {
            LogNoRoom(file.Path, revoked.Count, ClusterTokens.MaxEntries);
        }
        else if (failure is null)
        {
            LogRevoked(file.Path, string.Join(", ", revoked.Select(t => t.Name)));
        }

        return !isFull;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Neither the cluster nor the tokens file {Path} has a token, so all clients are rejected. 'lattice token "
            + "create NAME --role admin' on this host creates one; the node need not be restarted"
    )]
    private partial void LogNoTokens(string path);

    [LoggerMessage(Level = LogLevel.Information, Message = "The tokens file {Path} revokes tokens, which all nodes now reject: {Names}")]
    private partial void LogRevoked(string path, string names);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The tokens file {Path} revokes {Count} tokens, but the cluster's list is full ({Most} tokens). Other nodes "
            + "reject these tokens only if their own files revoke them. Copy the file to all hosts"
    )]
    private partial void LogNoRoom(string path, int count, int most);
}
