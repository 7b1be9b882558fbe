using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.Threading;

namespace Lattice.Core.Groups;

/// <summary>
/// Stands in for the hibernating replicas of a node (<see cref="Hibernation"/>). Sends each peer one heartbeat, with a bit for each
/// group that hibernates here and expects that peer. Schedules a replica when it may have to wake up; the replica decides.
/// </summary>
internal sealed class NodeHeartbeats(NodeCore core, NodeCoreOptions options, IReplicaTransport transport, TimeProvider time)
{
    private readonly TickClock _clock = new(options.Replica, time);
    private readonly SortedList<int, byte[]> _bitmaps = [];
    private SystemCatalog? _catalog;
    private (int PreferredLeader, bool DiskFull) _conditions;
    private ulong _calendarMs;
    private long _sentAt = time.GetTimestamp();

    /// <summary>Called with every tick of the node.</summary>
    /// <param name="replicas">All replicas, ordered by group.</param>
    /// <param name="isBatch">Whether the node skips the next ticks.</param>
    public void Tick(Replica[] replicas, bool isBatch)
    {
        using WakeBatch wakes = WakeBatch.Begin();
        if (HaveConditionsChanged())
        {
            Array.ForEach(replicas, static replica => replica.Schedule());
        }

        long now = time.GetTimestamp();
        if (!isBatch && _clock.TicksBetween(_sentAt, now) < options.Replica.QuiescentTicks / 2)
        {
            return;
        }

        _sentAt = now;
        long silentFrom = now - _clock.DurationOf(options.Replica.HibernationTimeoutTicks);
        foreach (Replica replica in replicas)
        {
            // The peers of a replica whose thread hangs have to time out.
            if (replica.Watch is { } watch && !replica.CheckStalled())
            {
                Add(replica.Group, watch, lastGroup: replicas[^1].Group);
                if (
                    watch.HasSilentPeer(silentFrom)
                    || (watch.WakeAtMs is { } at && at <= core.CalendarMs(replica.Status.Configuration.Voters))
                )
                {
                    replica.Schedule();
                }
            }
        }

        Send();
    }

    /// <summary>Records the contact for the groups that a peer's heartbeat names. Thread-safe.</summary>
    public void Receive(Replica[] replicas, Message heartbeat)
    {
        long now = time.GetTimestamp();
        ReadOnlySpan<byte> bitmap = heartbeat.Data.Span;
        foreach (Replica replica in replicas)
        {
            if (replica.Group / 8 < bitmap.Length && (bitmap[(int)(replica.Group / 8)] & BitOf(replica.Group)) != 0)
            {
                replica.Watch?.RecordContact(heartbeat.From, now);
            }
        }
    }

    private static byte BitOf(uint group) => (byte)(1 << (int)(group % 8));

    /// <summary>Whether the node's inputs of <see cref="IdleCheck"/> have changed since the last call.</summary>
    private bool HaveConditionsChanged()
    {
        SystemCatalog catalog = core.Catalog;
        (int, bool) conditions = (core.PreferredLeader, core.DiskFull);
        ulong calendarMs = core.CalendarMs(core.Records.Members.Voters);
        bool haveChanged = !ReferenceEquals(catalog, _catalog) || conditions != _conditions || calendarMs < _calendarMs;
        (_catalog, _conditions, _calendarMs) = (catalog, conditions, calendarMs);
        return haveChanged;
    }

    private void Add(uint group, HibernationWatch watch, uint lastGroup)
    {
        foreach (int peer in watch.Peers)
        {
            if (!_bitmaps.TryGetValue(peer, out byte[]? bitmap))
            {
                _bitmaps[peer] = bitmap = new byte[(lastGroup / 8) + 1];
            }

            bitmap[group / 8] |= BitOf(group);
        }
    }

    private void Send()
    {
        foreach ((int peer, byte[] bitmap) in _bitmaps)
        {
            var heartbeat = new Message
            {
                Kind = MessageKind.NodeHeartbeat,
                From = options.Node,
                To = peer,
                Data = bitmap,
                IsDeferrable = true,
            };
            transport.Send(SystemCatalog.Group, heartbeat);
        }

        _bitmaps.Clear();
    }
}
