using System.Collections.Concurrent;
using System.Text.Json;
using Lattice.Core.Catalog;
using Lattice.Grains.Requests;
using Lattice.Node.Routing;

namespace Lattice.Node.Compatibility;

/// <summary>A session to use in a group.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Rejection">The reply for the client if it cannot be used.</param>
internal readonly record struct HomeSession(Guid Id, ShardReply? Rejection = null);

/// <summary>
/// Sessions of clients that do not follow slots. A client has a session with the home group. For every other group that gets its
/// commands, the nodes create one. The system group has them, so that a command that is repeated through another node has the same session
/// and is executed once.
/// </summary>
internal sealed class HomeSessions(SystemRecordStore records, ShardRouter router, TimeProvider time)
{
    private const int MaxSessions = 6000;
    private const int MaxKnown = 20_000;

    // A client begins a new session with the home group after this time. No write is repeated for as long as the difference.
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(60);

    // Groups remove sessions that were idle for five minutes.
    private static readonly TimeSpan CertainlyAlive = TimeSpan.FromMinutes(3);

    private readonly ConcurrentDictionary<(Guid Client, uint Group), Entry> _known = [];
    private readonly ConcurrentDictionary<(Guid Session, uint Group), long> _alive = [];

    /// <param name="Client">Session with the home group.</param>
    /// <param name="Session">Session with the other group.</param>
    /// <param name="At">When it was created.</param>
    private sealed record Entry(Guid Client, Guid Session, DateTimeOffset At);

    /// <summary>Returns the session for the commands of a batch in a group.</summary>
    /// <param name="home">Home group of the batch.</param>
    /// <param name="batch">The batch.</param>
    /// <param name="group">The group that gets the commands.</param>
    /// <param name="key">A key of the commands.</param>
    /// <param name="mustLive">Whether to make sure that the group has not removed the session.</param>
    /// <param name="within">Timeout.</param>
    internal async Task<HomeSession> OpenAsync(
        uint home,
        WriteBatchParts batch,
        uint group,
        ReadOnlyMemory<byte> key,
        bool mustLive,
        TimeSpan within
    )
    {
        if (batch.Session == Guid.Empty)
        {
            return default;
        }

        Guid session = batch.Session;
        if (group != home)
        {
            Entry? entry = await FindAsync(batch.Session, group, within).ConfigureAwait(false);
            if (entry is null)
            {
                return new HomeSession(default, ShardReplies.Unavailable(group, leader: 0));
            }

            if (time.GetUtcNow() - entry.At > Lifetime)
            {
                return new HomeSession(default, Expired());
            }

            session = entry.Session;
        }

        return mustLive && await TouchAsync(session, group, batch.Lowest, key, within).ConfigureAwait(false) is { } rejection
            ? new HomeSession(default, rejection)
            : new HomeSession(session);
    }

    /// <summary>Whether writes of such clients may be forwarded to a group at present.</summary>
    internal async Task<bool> IsInUseAsync(uint group, TimeSpan within) =>
        await records.ReadAsync(KeyOf(group), within).ConfigureAwait(false) is not { } record
        || Decode(record.Value).Exists(entry => time.GetUtcNow() - entry.At < Retention);

    private static string KeyOf(uint group) => $"home-sessions/{group}";

    /// <summary>Uses the session with a read, unless it was used recently. Returns the reply for the client if that fails.</summary>
    private async Task<ShardReply?> TouchAsync(Guid session, uint group, ulong lowest, ReadOnlyMemory<byte> key, TimeSpan within)
    {
        if (_alive.TryGetValue((session, group), out long last) && time.GetElapsedTime(last) < CertainlyAlive)
        {
            return null;
        }

        long now = time.GetTimestamp();
        byte[] read = WriteBatch.Encode(session, lowest, [(0UL, new Command([], [Operation.Get(key)]))]);
        ShardReply reply = await router.WriteAsync(group, Request(read, within)).ConfigureAwait(false);
        if (reply.Status != ShardStatus.Ok || WriteBatch.IsSessionForgotten(reply.Payload))
        {
            return reply;
        }

        if (_alive.Count >= MaxKnown)
        {
            _alive.Clear();
        }

        _alive[(session, group)] = now;
        return null;
    }

    /// <summary>Returns the client's session with another group, after creating it if needed; null if the group is unavailable.</summary>
    private async Task<Entry?> FindAsync(Guid client, uint group, TimeSpan within)
    {
        if (_known.TryGetValue((client, group), out Entry? entry))
        {
            return entry;
        }

        string key = KeyOf(group);
        SystemValue? record = await records.ReadAsync(key, within).ConfigureAwait(false);
        entry = record is null ? null : Decode(record.Value).Find(known => known.Client == client);
        if (record is not null && entry is null)
        {
            ShardReply applied = await router.QueryAsync(group, Request(QueryBatch.EncodeGets([]), within)).ConfigureAwait(false);
            if (applied.Status != ShardStatus.Ok)
            {
                return null;
            }

            var created = new Entry(client, WriteBatch.NewSession(QueryBatch.AppliedIndexOf(applied.Payload)), time.GetUtcNow());
            string? failure = await records
                .ChangeAsync(
                    key,
                    record,
                    value =>
                    {
                        List<Entry> present = Decode(value);
                        entry = present.Find(known => known.Client == client);
                        present.RemoveAll(known => created.At - known.At > Retention);
                        if (entry is not null || present.Count >= MaxSessions)
                        {
                            return null;
                        }

                        entry = created;
                        return Encode([.. present, created]);
                    },
                    within
                )
                .ConfigureAwait(false);
            entry = failure is null ? entry : null;
        }

        if (entry is not null)
        {
            if (_known.Count >= MaxKnown)
            {
                _known.Clear();
            }

            _known[(client, group)] = entry;
        }

        return entry;
    }

    private static ShardRequest Request(byte[] payload, TimeSpan within) =>
        new() { Payload = payload, TimeoutMs = (int)Math.Max(1, within.TotalMilliseconds) };

    /// <summary>The rejection of a group that has removed the session.</summary>
    private static ShardReply Expired() =>
        new()
        {
            Status = ShardStatus.Ok,
            Payload = WriteBatchParts.EncodeResults([
                WriteBatchParts.EncodeRefusal(RefusalReason.SessionForgotten, "The session has expired. Begin a new one."),
            ]),
        };

    private static byte[] Encode(List<Entry> entries) => JsonSerializer.SerializeToUtf8Bytes(entries);

    private static List<Entry> Decode(ReadOnlyMemory<byte> value) =>
        value.IsEmpty ? [] : JsonSerializer.Deserialize<List<Entry>>(value.Span)!;
}
