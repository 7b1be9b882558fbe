using System.Buffers.Binary;
using System.Text;
using Lattice.Etcd.Mvcc;

namespace Lattice.Etcd.Snapshots;

/// <summary>Lays the key space out as etcd's database, so that etcd's tools can check and restore a snapshot.</summary>
internal static class EtcdSnapshot
{
    public static BoltFile Of(StoreImage image)
    {
        byte[] compacted = KeyOf(image.State.Compacted, 0);
        AuthState auth = image.State.Users.State;
        return new BoltFile([
            ("auth", [RowOf("authEnabled", [auth.Enabled ? (byte)1 : (byte)0]), RowOf("authRevision", BigEndian((long)auth.Revision))]),
            ("authRoles", ByName(auth.Roles, role => role.Name)),
            ("authUsers", ByName(auth.Users, user => user.Name)),
            ("cluster", []),
            ("key", Versions(image)),
            ("lease", image.Leases.OrderBy(lease => (ulong)lease.ID).Select(lease => RowOf(BigEndian(lease.ID), lease))),
            ("members", []),
            ("members_removed", []),
            ("meta", image.State.Compacted > 0 ? [RowOf("finishedCompactRev", compacted)] : []),
        ]);
    }

    private static IEnumerable<BoltRow> Versions(StoreImage image)
    {
        (long revision, long position) = (0, 0);

        // etcd expects no deletion without the version that it deletes.
        HashSet<ByteString> present = new(KeyComparer.Instance);
        foreach (KeyValue version in image.Versions.Where(version => !version.Key.IsEmpty).OrderBy(version => version.ModRevision))
        {
            (revision, position) = (version.ModRevision, version.ModRevision == revision ? position + 1 : 0);
            if (version.Version > 0)
            {
                present.Add(version.Key);
                yield return RowOf(KeyOf(revision, position), version);
            }
            else if (present.Remove(version.Key))
            {
                yield return RowOf([.. KeyOf(revision, position), (byte)'t'], new KeyValue { Key = version.Key });
            }
        }
    }

    private static IEnumerable<BoltRow> ByName<T>(IEnumerable<T> items, Func<T, string> nameOf)
        where T : IMessage =>
        items
            .OrderBy(item => ByteString.CopyFromUtf8(nameOf(item)), KeyComparer.Instance)
            .Select(item => RowOf(nameOf(item), item.ToByteArray()));

    private static BoltRow RowOf(string key, byte[] value) => new(Encoding.UTF8.GetBytes(key), value.Length, () => value);

    private static BoltRow RowOf(byte[] key, IMessage value) => new(key, value.CalculateSize(), value.ToByteArray);

    private static byte[] KeyOf(long revision, long position) => [.. BigEndian(revision), (byte)'_', .. BigEndian(position)];

    private static byte[] BigEndian(long number)
    {
        byte[] bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }
}
