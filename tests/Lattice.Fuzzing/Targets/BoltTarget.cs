using System.Text;
using Google.Protobuf;
using Lattice.Etcd.Mvcc;
using Lattice.Etcd.Protos;
using Lattice.Etcd.Snapshots;

namespace Lattice.Fuzzing.Targets;

/// <summary>
/// The database that <c>lattice etcd import</c> reads. An input has no SHA-256 at its end, like a copy of etcd's own file, so that
/// damage reaches the parser.
/// </summary>
internal sealed class BoltTarget : IFuzzTarget
{
    private const int PieceBytes = 1 << 20;

    public IEnumerable<byte[]> Examples()
    {
        var store = new Store();
        store.Load(
            new ImagePart
            {
                Revision = 5,
                Compacted = 2,
                Leases =
                {
                    new Lease { ID = 7, TTL = 60 },
                },
                Auth = new AuthState
                {
                    Enabled = true,
                    Revision = 3,
                    Users =
                    {
                        new StoredUser { Name = "root", Roles = { "root" } },
                    },
                    Roles =
                    {
                        new StoredRole { Name = "root", KeyPermission = { new Permission { Key = Bytes("a") } } },
                    },
                },
            }
        );
        store.Index.Append(Version("a", created: 2, modified: 2, version: 1, lease: 0));
        store.Index.Append(Version("b", created: 3, modified: 3, version: 1, lease: 7));
        store.Index.Append(Version("a", created: 2, modified: 4, version: 2, lease: 0));
        store.Index.Append(new KeyValue { Key = Bytes("a"), ModRevision = 5 });
        yield return Encode(store.Capture());
    }

    public bool Check(byte[] input)
    {
        SnapshotImport? import = null;
        if (!Parsing.Accepts<InvalidDataException>(() => import = new SnapshotImport(new MemoryStream(input))))
        {
            return false;
        }

        // Every node loads what was accepted, and has to get the same digest.
        var loaded = new Store();
        foreach (ImportPiece piece in import!.Pieces(id: 1, PieceBytes))
        {
            loaded.Load(ImagePart.Parser.ParseFrom(piece.Data));
        }

        Assert.Equal(import.Image.Digest, loaded.Capture().Checked().Digest);
        Assert.Equal(import.Keys, new SnapshotImport(new MemoryStream(Encode(loaded.Capture()))).Keys);
        return true;
    }

    private static byte[] Encode(StoreImage image) => [.. EtcdSnapshot.Of(image).Encode().SelectMany(page => page)];

    private static KeyValue Version(string key, long created, long modified, long version, long lease) =>
        new()
        {
            Key = Bytes(key),
            Value = Bytes("value"),
            CreateRevision = created,
            ModRevision = modified,
            Version = version,
            Lease = lease,
        };

    private static ByteString Bytes(string text) => ByteString.CopyFrom(text, Encoding.ASCII);
}
