namespace Lattice.Protocol.Threading;

/// <summary>
/// Remembers by their hashes which requests had a large answer the last time. It may forget any of them, which costs only time.
/// Thread-safe.
/// </summary>
internal sealed class LargeRequests
{
    private readonly ulong[] _hashes = new ulong[256];

    public bool Contains(ulong hash) => PlaceOf(hash) == hash;

    public void Note(ulong hash, bool isLarge)
    {
        if (isLarge)
        {
            PlaceOf(hash) = hash;
        }
        else if (Contains(hash))
        {
            PlaceOf(hash) = 0;
        }
    }

    private ref ulong PlaceOf(ulong hash) => ref _hashes[hash % (ulong)_hashes.Length];
}
