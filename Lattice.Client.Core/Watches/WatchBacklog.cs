namespace Lattice.Client.Core.Watches;

/// <summary>The size of the changes that a watch has fetched, and its reader has not got yet. Thread-safe.</summary>
internal sealed class WatchBacklog
{
    private const int BytesPerChange = 256;

    private long _bytes;

    public long Bytes => Volatile.Read(ref _bytes);

    public static int SizeOf(Change change) =>
        BytesPerChange + change.Key.Length + (change.Record?.Value.Length ?? 0) + (change.Previous?.Value.Length ?? 0);

    public void Add(Change change) => Interlocked.Add(ref _bytes, SizeOf(change));

    public void Remove(Change change) => Interlocked.Add(ref _bytes, -SizeOf(change));
}
