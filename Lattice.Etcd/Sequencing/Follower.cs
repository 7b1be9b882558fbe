using Lattice.Etcd.Keys;
using Lattice.Protocol.Threading;

namespace Lattice.Etcd.Sequencing;

/// <summary>Keeps the key space current while another node leads. The leader announces entries, which are read from the group.</summary>
internal sealed class Follower(IEtcdGroup group, KeySpace space, ReadBarrier barrier, TimeSpan timeout)
{
    /// <summary>Longest time for which the leader holds a poll.</summary>
    public static readonly TimeSpan PollTime = TimeSpan.FromSeconds(1);

    // Without watchers, reading many entries at once costs less. Linearizable reads do not wait for this.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private long _lastContact = group.Time.GetTimestamp();
    private int _nodeWithoutLayer;

    /// <summary>Whether this node has had no contact with a leader for the timeout of a request.</summary>
    public bool IsIsolated => group.Time.GetElapsedTime(Volatile.Read(ref _lastContact)) > timeout + PollTime;

    /// <summary>Whether the leader has answered the last poll without a layer, and so executes no write.</summary>
    public bool LeaderLacksLayer => Volatile.Read(ref _nodeWithoutLayer) is not 0 and var node && node == group.Leader;

    public async Task RunAsync(CancellationToken draining)
    {
        while (!draining.IsCancellationRequested)
        {
            int leader = group.Leader;
            Task change = group.LeaderChange(leader);
            if (leader == group.Node)
            {
                Volatile.Write(ref _lastContact, group.Time.GetTimestamp());
                if (space.Position is null || space.Damage is not null)
                {
                    // Finds out whether the journal is damaged.
                    await barrier.TryPassAsync(timeout, draining);
                }

                await change.WaitAtMostAsync(PollTime, group.Time, draining);
                continue;
            }

            Extent? before = space.Position;
            bool isCurrent = before is not null && await PollAsync(leader, before.Hash, change, draining) == space.Position?.Hash;
            if (isCurrent || await barrier.TryPassAsync(timeout, draining))
            {
                Volatile.Write(ref _lastContact, group.Time.GetTimestamp());
            }

            Task watched = space.Watchers.Added.Next;
            if (space.Watchers.Count == 0 || (!isCurrent && ReferenceEquals(before, space.Position)))
            {
                await watched.WaitAtMostAsync(space.Position is null ? PollTime : Pause, group.Time, draining);
            }
        }
    }

    /// <summary>Returns the hash of the leader's log; null if the node does not answer as the leader.</summary>
    private async Task<ulong?> PollAsync(int leader, ulong hash, Task change, CancellationToken draining)
    {
        if (group.Send(leader, new PeerRequest { Hash = hash }.ToByteArray()) is { } call)
        {
            await Task.WhenAny(call, change).WaitAtMostAsync(2 * PollTime, group.Time, draining);
            Volatile.Write(ref _nodeWithoutLayer, call.IsCompletedSuccessfully && (await call).IsEmpty ? leader : 0);
            if (call.IsCompletedSuccessfully && PeerResponse.Parser.ParseFrom((await call).Span) is { Leads: true } response)
            {
                return response.Hash;
            }
        }

        group.ReportNotLeader(leader);
        return null;
    }
}
