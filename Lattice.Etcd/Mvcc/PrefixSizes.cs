namespace Lattice.Etcd.Mvcc;

/// <summary>The size of the versions under some prefixes. A prefix is measured once, and then follows the changes.</summary>
internal sealed class PrefixSizes
{
    // More than the grants of all tokens of a cluster. Prefixes of former grants stay until this many are known.
    private const int MaxPrefixes = 200_000;

    private readonly Dictionary<ByteString, long> _sizes = new(KeyComparer.Instance);
    private readonly HashSet<int> _lengths = [];

    public long Get(ByteString prefix, Func<ByteString, long> measure)
    {
        if (!_sizes.TryGetValue(prefix, out long size))
        {
            if (_sizes.Count >= MaxPrefixes)
            {
                _sizes.Clear();
            }

            _sizes.Add(prefix, size = measure(prefix));
            _lengths.Add(prefix.Length);
        }

        return size;
    }

    public void Add(ByteString key, long bytes)
    {
        foreach (int length in _lengths)
        {
            ByteString prefix = UnsafeByteOperations.UnsafeWrap(key.Memory[..Math.Min(length, key.Length)]);
            if (length <= key.Length && _sizes.TryGetValue(prefix, out long size))
            {
                _sizes[prefix] = size + bytes;
            }
        }
    }
}
