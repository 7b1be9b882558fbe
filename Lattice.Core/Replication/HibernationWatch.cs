using System.Collections.Immutable;

namespace Lattice.Core.Replication;

/// <summary>The timeouts of a hibernating replica, which its node watches for it. Thread-safe.</summary>
/// <param name="peers">The leader, or a leader's followers.</param>
/// <param name="since">Timestamp at which the hibernation began.</param>
internal sealed class HibernationWatch(ImmutableArray<int> peers, long since)
{
    private readonly long[] _contacts = [.. peers.Select(_ => since)];

    public ImmutableArray<int> Peers => peers;

    /// <summary>Wall clock time from which the leader needs ticks to expire a record; null: never.</summary>
    public ulong? WakeAtMs { get; init; }

    /// <summary>Timestamp of the last contact with a peer.</summary>
    public long ContactWith(int node) => peers.IndexOf(node) is >= 0 and var place ? Volatile.Read(ref _contacts[place]) : since;

    public void RecordContact(int node, long now)
    {
        if (peers.IndexOf(node) is >= 0 and var place)
        {
            Volatile.Write(ref _contacts[place], now);
        }
    }

    /// <summary>Whether a peer has been silent since a timestamp.</summary>
    public bool HasSilentPeer(long from)
    {
        for (int i = 0; i < _contacts.Length; i++)
        {
            if (Volatile.Read(ref _contacts[i]) <= from)
            {
                return true;
            }
        }

        return false;
    }
}
