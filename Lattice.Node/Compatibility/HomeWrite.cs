using System.Diagnostics;
using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Grains.Requests;
using Lattice.Node.Routing;

namespace Lattice.Node.Compatibility;

/// <summary>
/// Executes a write batch whose commands belong to several groups. Each command is sent to the groups that had its slot in the last
/// minutes, oldest first, and then to the present one. A former owner may have executed the command before the slot moved, and then
/// answers with the remembered result. Otherwise it rejects the command.
/// </summary>
internal sealed class HomeWrite(
    uint home,
    WriteBatchParts batch,
    ShardRequest request,
    ActivityContext caller,
    ShardRouter router,
    ReplicaHost host,
    HomeSessions sessions,
    TimeProvider time
)
{
    private readonly HomeDeadline _deadline = new(request, time);
    private readonly ReadOnlyMemory<byte>?[] _results = new ReadOnlyMemory<byte>?[batch.Commands.Count];
    private bool _hasExecuted;
    private int _leader;

    /// <param name="first">Reply of the home group, if it already got the whole batch.</param>
    public async Task<ShardReply> RunAsync(ShardReply? first)
    {
        if (first is not null && Take([.. Enumerable.Range(0, _results.Length)], first) is { } rejection)
        {
            return rejection;
        }

        while (true)
        {
            SystemCatalog catalog = host.Catalog;
            for (int hop = 0; ; hop++)
            {
                List<IGrouping<uint, int>> groups = GroupsAt(catalog, hop);
                if (groups.Count == 0)
                {
                    break;
                }

                if (await SendAsync(groups).ConfigureAwait(false) is { } failure)
                {
                    return failure;
                }
            }

            if (!Array.Exists(_results, result => result is null))
            {
                return new ShardReply
                {
                    Status = ShardStatus.Ok,
                    Leader = _leader,
                    Payload = WriteBatchParts.EncodeResults([.. _results.Select(result => result!.Value)]),
                };
            }

            if (!await _deadline.TryPauseAsync().ConfigureAwait(false))
            {
                return _hasExecuted ? ShardReplies.Unknown(home, _leader) : ShardReplies.Unavailable(home, _leader);
            }
        }
    }

    /// <summary>The commands without a result, by the group that is the next to try.</summary>
    private List<IGrouping<uint, int>> GroupsAt(SystemCatalog catalog, int hop) =>
        [
            .. Enumerable
                .Range(0, _results.Length)
                .Where(i => _results[i] is null)
                .Select(i => (Command: i, Groups: GroupsOf(catalog, batch.Commands[i].Key)))
                .Where(command => command.Groups.Count > hop)
                .GroupBy(command => command.Groups[hop], command => command.Command),
        ];

    /// <summary>The home group rejects a command without a key, or with one that it never had.</summary>
    private IReadOnlyList<uint> GroupsOf(SystemCatalog catalog, ReadOnlyMemory<byte> key)
    {
        int slot = SlotHash.SlotOf(key.Span);
        return key.IsEmpty || catalog.FirstGroupOf(slot) != home ? [home] : catalog.RecentGroupsOf(slot);
    }

    private async Task<ShardReply?> SendAsync(List<IGrouping<uint, int>> groups)
    {
        var opened = new Guid[groups.Count];
        for (int i = 0; i < opened.Length; i++)
        {
            // A session that has expired rejects its commands. The client repeats the whole batch then, so no other may be executed.
            bool mustLive = groups.Count > 1 || _hasExecuted;
            HomeSession session = await sessions
                .OpenAsync(home, batch, groups[i].Key, batch.Commands[groups[i].First()].Key, mustLive, _deadline.Left)
                .ConfigureAwait(false);
            if (session.Rejection is { } rejection)
            {
                return Reject(rejection.Status == ShardStatus.Ok ? Forget(rejection.Payload) : rejection);
            }

            opened[i] = session.Id;
        }

        ShardReply[] replies = await Task.WhenAll(groups.Select((group, i) => WriteAsync(group, opened[i]).AsTask())).ConfigureAwait(false);
        ShardReply? failure = null;
        for (int i = 0; i < replies.Length; i++)
        {
            failure = Take([.. groups[i]], replies[i]) ?? failure;
        }

        return failure is null ? null : Reject(failure);
    }

    private ValueTask<ShardReply> WriteAsync(IGrouping<uint, int> group, Guid session) =>
        router.WriteAsync(
            group.Key,
            new ShardRequest { Payload = batch.Encode(session, [.. group]), TimeoutMs = _deadline.TimeoutMs },
            caller
        );

    /// <summary>Adopts the results of a group. Returns the reply for the client if the batch cannot continue.</summary>
    private ShardReply? Take(int[] commands, ShardReply reply)
    {
        _leader = reply.Leader == 0 ? _leader : reply.Leader;
        if (reply.Status != ShardStatus.Ok)
        {
            return reply;
        }

        if (WriteBatch.IsSessionForgotten(reply.Payload))
        {
            return Forget(reply.Payload);
        }

        List<(RefusalReason Refusal, ReadOnlyMemory<byte> Bytes)> results = WriteBatchParts.ReadResults(reply.Payload);
        for (int i = 0; i < results.Count; i++)
        {
            if (results[i].Refusal != RefusalReason.WrongGroup || IsForeign(commands[i]))
            {
                _results[commands[i]] = results[i].Bytes;
                _hasExecuted |= results[i].Refusal == RefusalReason.None;
            }
        }

        return null;
    }

    private bool IsForeign(int command) =>
        batch.Commands[command].Key is var key && (key.IsEmpty || host.Catalog.FirstGroupOf(SlotHash.SlotOf(key.Span)) != home);

    /// <summary>Tells the client to begin a new session, as a group does: it rejects all commands.</summary>
    private ShardReply Forget(ReadOnlyMemory<byte> results)
    {
        ReadOnlyMemory<byte> first = WriteBatchParts.ReadResults(results)[0].Bytes;
        return new ShardReply
        {
            Status = ShardStatus.Ok,
            Leader = _leader,
            Payload = WriteBatchParts.EncodeResults([.. Enumerable.Repeat(first, _results.Length)]),
        };
    }

    /// <summary>A failure must not tell the client that nothing was executed if another group has executed commands.</summary>
    private ShardReply Reject(ShardReply failure) => _hasExecuted ? ShardReplies.Unknown(home, _leader) : failure;
}
