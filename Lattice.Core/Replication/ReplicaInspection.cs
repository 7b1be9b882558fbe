using Lattice.Core.Consensus;
using Lattice.Core.Verification;

namespace Lattice.Core.Replication;

/// <summary>Questions about a replica's log and state, answered in its loop (<see cref="Replica.Do"/>).</summary>
internal static class ReplicaInspection
{
    /// <summary>An entry of the log; null: the log does not hold it.</summary>
    public static Entry? ReadEntry(this ReplicaLoop replica, ulong index) =>
        index >= replica.Log.FirstIndex && index <= replica.Log.LastIndex ? replica.Log.Entries(index, index + 1, int.MaxValue)[0] : null;

    /// <summary>Digest of the state after an entry; null: the replica has not applied it, or no longer remembers the digest.</summary>
    public static UInt128? DigestAt(this ReplicaLoop replica, ulong index) =>
        replica.Exchange is { } exchange && exchange.Digests.TryGet(index, out _, out UInt128 digest) ? digest
        : index > 0 && index == replica.State.Applied.Index ? replica.State.Digest
        : null;

    /// <summary>What entries did to records; null: this replica does not compare itself with others.</summary>
    public static EntryWrites? WritesOf(this ReplicaLoop replica, RecentWritesRequest request) =>
        replica.RecentWrites?.Between(request.After, request.UpTo);

    /// <summary>The replica's digest after an entry, with what a comparison of replicas needs beside it.</summary>
    public static DigestSample Sample(this ReplicaLoop replica, ulong index) =>
        replica.GetStatus().Sample(replica.Node, replica.Incarnation, replica.Exchange?.Digests, index);
}
