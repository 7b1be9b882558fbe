using System.Text;
using static System.Buffers.Binary.BinaryPrimitives;
using static Lattice.Etcd.Snapshots.BoltFile;

namespace Lattice.Etcd.Snapshots;

/// <summary>Reads the buckets of a bbolt database. All members throw <see cref="InvalidDataException"/> if it is damaged.</summary>
internal sealed class BoltReader
{
    // Magic, version, page size, flags, root bucket, free list, number of pages and transaction. Their checksum follows.
    private const int MetaBytes = 56;
    private const int BucketBytes = 16;
    private const int MaxNodeBytes = 1 << 30;

    private readonly Stream _file;
    private readonly int _pageBytes;
    private readonly long _pages;
    private readonly Dictionary<string, byte[]> _buckets = new(StringComparer.Ordinal);

    public BoltReader(Stream file)
    {
        _file = file;
        byte[] first = ReadMeta(0) ?? throw new InvalidDataException("it does not begin like a database of etcd");
        _pageBytes = ReadInt32LittleEndian(first.AsSpan(8)) is >= 512 and <= 1 << 20 and var size ? size : throw Damaged(0);
        byte[] meta = new[] { first, ReadMeta(_pageBytes) }.OfType<byte[]>().MaxBy(one => ReadInt64LittleEndian(one.AsSpan(48)))!;
        _pages = ReadInt64LittleEndian(meta.AsSpan(40));
        if (_pages > file.Length / _pageBytes)
        {
            throw new InvalidDataException("its end is missing");
        }

        foreach ((byte[] name, byte[] root) in RowsOf(meta[16..32]))
        {
            if (!_buckets.TryAdd(Encoding.Latin1.GetString(name), root))
            {
                throw new InvalidDataException("it has a bucket twice");
            }
        }
    }

    public bool Has(string bucket) => _buckets.ContainsKey(bucket);

    /// <summary>Returns the rows of a bucket in the order of their keys; none if it does not exist.</summary>
    public IEnumerable<(byte[] Key, byte[] Value)> Read(string bucket) =>
        _buckets.TryGetValue(bucket, out byte[]? root) ? RowsOf(root) : [];

    /// <summary>Returns null if there is no such row.</summary>
    public byte[]? Read(string bucket, string key) => Read(bucket).FirstOrDefault(row => Encoding.Latin1.GetString(row.Key) == key).Value;

    private static InvalidDataException Damaged(long page) => new($"its page {page} is damaged");

    private static byte[] Slice(byte[] node, long start, long length, long page) =>
        start + length <= node.Length ? node[(int)start..(int)(start + length)] : throw Damaged(page);

    private byte[]? ReadMeta(long offset)
    {
        byte[] meta = new byte[MetaBytes + sizeof(ulong)];
        _file.Position = offset + HeaderBytes;
        return
            _file.ReadAtLeast(meta, meta.Length, throwOnEndOfStream: false) == meta.Length
            && (ReadUInt32LittleEndian(meta), ReadUInt32LittleEndian(meta.AsSpan(4))) == (Magic, BoltFile.Version)
            && ReadUInt64LittleEndian(meta.AsSpan(MetaBytes)) == ChecksumOf(meta[..MetaBytes])
            ? meta
            : null;
    }

    /// <summary>A small bucket has the root page 0, and its only leaf follows its header.</summary>
    private IEnumerable<(byte[] Key, byte[] Value)> RowsOf(byte[] bucket)
    {
        HashSet<long> seen = [];
        for (var next = new Stack<long>([ReadInt64LittleEndian(Slice(bucket, 0, BucketBytes, 0))]); next.TryPop(out long page); )
        {
            byte[] node =
                !seen.Add(page) ? throw Damaged(page)
                : page == 0 ? bucket[BucketBytes..]
                : ReadNode(page);
            byte[] header = Slice(node, 0, HeaderBytes, page);
            (var kind, int count) = ((PageKind)ReadUInt16LittleEndian(header.AsSpan(8)), ReadUInt16LittleEndian(header.AsSpan(10)));
            for (int i = 0; i < count; i++)
            {
                int at = HeaderBytes + (ElementBytes * (kind == PageKind.Branch ? count - 1 - i : i));
                byte[] element = kind is PageKind.Branch or PageKind.Leaf ? Slice(node, at, ElementBytes, page) : throw Damaged(page);
                if (kind == PageKind.Branch)
                {
                    next.Push(ReadInt64LittleEndian(element.AsSpan(8)));
                    continue;
                }

                long start = at + ReadUInt32LittleEndian(element.AsSpan(4));
                byte[] key = Slice(node, start, ReadUInt32LittleEndian(element.AsSpan(8)), page);
                yield return (key, Slice(node, start + key.Length, ReadUInt32LittleEndian(element.AsSpan(12)), page));
            }
        }
    }

    private byte[] ReadNode(long page)
    {
        byte[] header = new byte[HeaderBytes];
        _file.Position = page > 1 && page < _pages ? page * _pageBytes : throw Damaged(page);
        _file.ReadExactly(header);
        long pages = 1L + ReadUInt32LittleEndian(header.AsSpan(12));
        if (ReadInt64LittleEndian(header) != page || page + pages > _pages || pages * _pageBytes > MaxNodeBytes)
        {
            throw Damaged(page);
        }

        byte[] node = new byte[pages * _pageBytes];
        header.CopyTo(node, 0);
        _file.ReadExactly(node.AsSpan(HeaderBytes));
        return node;
    }
}
