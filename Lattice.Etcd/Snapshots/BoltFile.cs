using System.Buffers.Binary;
using System.Text;

namespace Lattice.Etcd.Snapshots;

/// <summary>A key and its value, which is encoded when its page is written.</summary>
internal readonly record struct BoltRow(byte[] Key, int ValueBytes, Func<byte[]> Value);

/// <summary>Writes a bbolt database: two meta pages, an empty free list, a B+ tree for each bucket, and a leaf of all buckets.</summary>
internal sealed class BoltFile
{
    private const int PageBytes = 4096;
    public const int HeaderBytes = 16;
    public const int ElementBytes = 16;
    private const int NodeBytes = 8 * PageBytes;
    private const int Fanout = 100;
    private const long FreeListPage = 2;
    public const uint Magic = 0xED0CDAED;
    public const uint Version = 2;
    private const ulong FnvOffset = 14695981039346656037;
    private const ulong FnvPrime = 1099511628211;

    private readonly List<Node> _nodes = [];
    private long _pages = FreeListPage + 1;

    /// <param name="buckets">The buckets in the order of their names, each with its rows in the order of their keys.</param>
    public BoltFile(IEnumerable<(string Name, IEnumerable<BoltRow> Rows)> buckets)
    {
        var roots = new List<BoltRow>();
        foreach ((string name, IEnumerable<BoltRow> rows) in buckets)
        {
            // The root page, and a sequence of 0.
            byte[] bucket = new byte[2 * sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(bucket, AddTree(rows).Page);
            roots.Add(new BoltRow(Encoding.ASCII.GetBytes(name), bucket.Length, () => bucket));
        }

        Add(roots);
    }

    public enum PageKind : ushort
    {
        Branch = 1,
        Leaf = 2,
        Meta = 4,
        FreeList = 16,
    }

    public long Length => _pages * PageBytes;

    public IEnumerable<byte[]> Encode() =>
        new[] { Meta(0), Meta(1), Page(FreeListPage, PageKind.FreeList, 0, 1, static _ => { }) }.Concat(
            _nodes.Select(node =>
                Page(node.Page, node.Children is null ? PageKind.Leaf : PageKind.Branch, node.Rows.Count, node.Pages, w => Write(w, node))
            )
        );

    public static ulong ChecksumOf(byte[] meta) => meta.Aggregate(FnvOffset, static (hash, next) => (hash ^ next) * FnvPrime);

    private static int SizeOf(BoltRow row) => ElementBytes + row.Key.Length + row.ValueBytes;

    private static byte[] Page(long id, PageKind kind, int count, int pages, Action<BinaryWriter> content)
    {
        byte[] page = new byte[pages * PageBytes];
        using var writer = new BinaryWriter(new MemoryStream(page));
        writer.Write(id);
        writer.Write((ushort)kind);
        writer.Write((ushort)count);
        writer.Write(pages - 1);
        content(writer);
        return page;
    }

    private void Write(BinaryWriter writer, Node node)
    {
        // Each element has the distance from itself to its key.
        int distance = node.Rows.Count * ElementBytes;
        foreach ((int i, BoltRow row) in node.Rows.Index())
        {
            if (node.Children is null)
            {
                bool isBucket = node.Page == _nodes[^1].Page;
                writer.Write(isBucket ? 1 : 0);
                writer.Write(distance);
                writer.Write(row.Key.Length);
                writer.Write(row.ValueBytes);
            }
            else
            {
                writer.Write(distance);
                writer.Write(row.Key.Length);
                writer.Write(node.Children[i].Page);
            }

            distance += row.Key.Length + row.ValueBytes - ElementBytes;
        }

        foreach (BoltRow row in node.Rows)
        {
            writer.Write(row.Key);
            writer.Write(row.Value());
        }
    }

    private byte[] Meta(long transaction)
    {
        int end = 0;
        byte[] page = Page(transaction, PageKind.Meta, 0, 1, writer =>
        {
            (int flags, long sequence) = (0, 0);
            writer.Write(Magic);
            writer.Write(Version);
            writer.Write(PageBytes);
            writer.Write(flags);
            writer.Write(_nodes[^1].Page);
            writer.Write(sequence);
            writer.Write(FreeListPage);
            writer.Write(_pages);
            writer.Write(transaction);
            end = (int)writer.BaseStream.Position;
        });
        BinaryPrimitives.WriteUInt64LittleEndian(page.AsSpan(end), ChecksumOf(page[HeaderBytes..end]));
        return page;
    }

    private Node AddTree(IEnumerable<BoltRow> rows)
    {
        List<Node> level = [];
        (List<BoltRow> leaf, int bytes) = ([], HeaderBytes);
        foreach (BoltRow row in rows)
        {
            if (leaf.Count > 0 && bytes + SizeOf(row) > NodeBytes)
            {
                level.Add(Add(leaf));
                (leaf, bytes) = ([], HeaderBytes);
            }

            leaf.Add(row);
            bytes += SizeOf(row);
        }

        level.Add(Add(leaf));
        while (level.Count > 1)
        {
            // bbolt requires at least two children of every branch.
            List<Node[]> groups = [.. level.Chunk(Fanout)];
            groups = groups[^1].Length > 1 ? groups : [.. groups[..^2], [.. groups[^2], .. groups[^1]]];
            level = groups.ConvertAll(children => Add([.. children.Select(c => new BoltRow(c.Rows[0].Key, 0, static () => []))], children));
        }

        return level[0];
    }

    private Node Add(List<BoltRow> rows, Node[]? children = null)
    {
        var node = new Node(_pages, (HeaderBytes + rows.Sum(SizeOf) + PageBytes - 1) / PageBytes, rows, children);
        _nodes.Add(node);
        _pages += node.Pages;
        return node;
    }

    private sealed record Node(long Page, int Pages, List<BoltRow> Rows, Node[]? Children);
}
